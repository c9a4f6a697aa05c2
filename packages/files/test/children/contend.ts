/** Tries to lock each path that it is sent, keeps the lock, and answers if it has it. With `sqlite`, through that. */
import { tryLock } from "@distkv/files"
import { spawn } from "node:child_process"
import { parentPort } from "node:worker_threads"
import { lockWithSqlite } from "../../src/locks/SqliteLocks.ts"

const locks: Array<unknown> = []
const take = (path: string): boolean => {
  locks.push(process.argv[2] === "sqlite" ? lockWithSqlite(path) : tryLock(path))
  // This child ends when the test closes the pipe.
  if (process.argv[2] === "forking") spawn("cat", [], { stdio: [4, 4, "ignore"] })
  return locks.at(-1) !== null
}

if (parentPort === null) process.on("message", (path: string) => process.send?.(take(path)))
else parentPort.on("message", (path: string) => parentPort?.postMessage(take(path)))
