/** Stores and directories that are removed when the test ends. */
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"
import { assert, onTestFinished } from "vitest"
import { type DistKv, DistKvError, open, type OpenOptions } from "../src/index.ts"

export const quick = { electionTimeout: "300ms", heartbeat: "50ms", logLevel: "none" } as const

export const makeDirectory = (): string => {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), "distkv-promises-"))
  onTestFinished(() => fs.rmSync(directory, { recursive: true, force: true }))
  return directory
}

export const closeAtEnd = (kv: DistKv): DistKv => {
  onTestFinished(() => kv.close())
  return kv
}

export const openForTest = async (options: OpenOptions = { memory: true, logLevel: "none" }): Promise<DistKv> =>
  closeAtEnd(await open(options))

/** The error with which the call rejects, which must have this code. */
export const rejection = async <Code extends DistKvError["code"]>(
  code: Code,
  call: Promise<unknown>
): Promise<DistKvError & { readonly code: Code }> => {
  const error = await call.then((value) => assert.fail(`resolved with ${JSON.stringify(value)}`), (error) => error)
  assert.instanceOf(error, DistKvError)
  assert.strictEqual(error.code, code, error.message)
  return error as DistKvError & { readonly code: Code }
}

export const aborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => signal.aborted ? resolve() : signal.addEventListener("abort", () => resolve()))

/** The number of holders and waiters of a lock or an election. */
export const countEntries = async (kv: DistKv, prefix: string): Promise<number> =>
  (await kv.list({ prefix })).entries.length
