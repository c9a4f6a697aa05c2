/**
 * Stops a program before it begins real I/O. That would end after the run, and the program would then continue with the
 * real `open`, `listen` and `process.exit`. It might also reach a real database.
 */
import type { ServiceProcess, Undo } from "@distkv/simulator/internal/explore"
import { ChildProcess } from "node:child_process"
import { promises as files } from "node:fs"
import { Socket } from "node:net"
import { replaceCall } from "./Current.ts"

export const refuseIo = (owner: ServiceProcess, what: string): never => {
  owner.onRealIo(what)
  owner.halt()
  throw new Error(`a simulated process cannot use ${what}`)
}

const refuseCalls = (holder: object, what: string, names: ReadonlyArray<string>): ReadonlyArray<Undo> =>
  names.map((name) => replaceCall(holder, name, ({ owner }) => refuseIo(owner, what)))

export const refuseRealIo = (): ReadonlyArray<Undo> => [
  ...refuseCalls(files, "a file", Object.keys(files).filter((name) => name !== "constants")),
  ...refuseCalls(Socket.prototype, "a socket", ["connect"]),
  ...refuseCalls(ChildProcess.prototype, "a child process", ["spawn"]),
  ...refuseCalls(process.getBuiltinModule("node:dns").promises, "a DNS lookup", ["lookup"])
]
