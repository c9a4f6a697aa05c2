/** Makes a file call in the runtime's own pool, where we can have no thread for it. */
import * as fs from "node:fs"
import { promisify } from "node:util"
import type { Request } from "./FileThread.ts"

type Call = (...args: ReadonlyArray<unknown>) => void

const call = (name: string, ...args: ReadonlyArray<unknown>): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const start = Reflect.get(fs, name) as Call
    start(...args, (error: Error | null, value: unknown) => error == null ? resolve(value) : reject(error))
  })

/** Answers as a `FileThread` does. */
export const runInSharedPool = async (request: Request): Promise<unknown> => {
  if ("pieces" in request) {
    const { descriptor, pieces, position } = request
    const bytes = pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces)
    return await call("write", descriptor, bytes, 0, bytes.length, position)
  }
  const { args, name } = request
  if (name === "realpath") return await promisify(fs.realpath.native)(args[0] as string)
  if (name === "listFolder") {
    const entries = await fs.promises.readdir(args[0] as string, { withFileTypes: true })
    return entries.map((entry) => entry.name + (entry.isDirectory() ? "/" : ""))
  }
  if (name !== "read") return await call(name, ...args)
  const [descriptor, length, position] = args
  const into = Buffer.allocUnsafeSlow(length as number)
  return into.subarray(0, await call("read", descriptor, into, 0, length, position) as number)
}
