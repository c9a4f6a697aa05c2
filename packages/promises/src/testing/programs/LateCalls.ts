/**
 * Keeps a program from the real store, ports and process after its run.
 *
 * Its code can continue at any later time, for example when a shared package resolves a Promise. It then still has the
 * async context of its simulated process. So these guards stay for good, and all other code passes through them.
 */
import { intercept, nodeRealm, redefine, syncImports } from "@distkv/simulator/internal/explore"
import { ChildProcess } from "node:child_process"
import { Socket as UdpSocket } from "node:dgram"
import { promises as files } from "node:fs"
import { Server, Socket } from "node:net"
import { simulatedStoreKey } from "../../starting/Simulated.ts"
import { findProgram, loadingPackage } from "./Current.ts"
import { listFileChanges } from "./RealIo.ts"

/** An error would reach the test's process, since no run is there to take it. */
const waitForever = (): Promise<never> => new Promise(() => {})

const isLate = (): boolean => findProgram()?.owner.isOver === true

/** A timer that a package has started while a program loaded it is real, and may call that program's listeners. */
const mayBeLate = (): boolean => isLate() || loadingPackage.getStore() !== undefined

const guard = (holder: object, name: string, instead: (self: object) => unknown, applies = isLate): void =>
  void intercept(holder, name, {
    apply: (real, self, args) => applies() ? instead(self) : Reflect.apply(real, self, args),
    // A run tells Node's own `fetch` from a test's fake by its source.
    get: (real, key) => key === "toString" ? () => String(real) : Reflect.get(real, key)
  })

let isGuarded = false

/** Call it between runs, since the end of a run puts back what it has found. */
export const guardLateCalls = (): void => {
  if (isGuarded) return
  isGuarded = true
  const { process: nodeProcess } = nodeRealm
  // Another copy of this package may have a guard too.
  const other = Object.getOwnPropertyDescriptor(nodeProcess, simulatedStoreKey)
  redefine(nodeProcess, simulatedStoreKey, { get: () => mayBeLate() ? waitForever : other?.get?.() })
  guard(Server.prototype, "listen", (server) => server, mayBeLate)
  guard(Socket.prototype, "connect", (socket) => Object.assign(socket, { connecting: true }))
  // Without its binding, `send` keeps the message in a queue.
  guard(UdpSocket.prototype, "bind", (socket) => socket)
  guard(ChildProcess.prototype, "spawn", () => 0)
  for (const name of ["exit", "abort", "kill"]) guard(nodeProcess, name, () => {})
  for (const name of listFileChanges()) guard(files, name, waitForever)
  guard(nodeRealm, "fetch", waitForever)
  syncImports()
}
