/** Stops a program before it begins real I/O, which might reach a real database. */
import type { ServiceProcess, Undo } from "@distkv/simulator/internal/explore"
import { ChildProcess } from "node:child_process"
import { constants, promises as files } from "node:fs"
import { replaceCall } from "./Current.ts"

export const refuseIo = (owner: ServiceProcess, what: string, advice?: string): never => {
  owner.onRealIo(what, advice)
  owner.halt()
  throw new Error(`a simulated process cannot use ${what}`)
}

/** These complete within a run. */
const fileReads = ["access", "lstat", "readdir", "readFile", "readlink", "realpath", "stat"]

/** The functions of `node:fs/promises` that may change a file, or never end. */
export const listFileChanges = (): ReadonlyArray<string> =>
  Object.keys(files).filter((name) => name !== "constants" && !fileReads.includes(name))

const opensToRead = (name: string, [, flags = "r"]: ReadonlyArray<unknown>): boolean =>
  name === "open" && (flags === "r" || flags === constants.O_RDONLY)

export const refuseRealIo = (): ReadonlyArray<Undo> => [
  ...listFileChanges().map((name) =>
    replaceCall(files, name, ({ owner }, args, call) => opensToRead(name, args) ? call() : refuseIo(owner, "a file"))
  ),
  replaceCall(ChildProcess.prototype, "spawn", ({ owner }) => refuseIo(owner, "a child process"))
]
