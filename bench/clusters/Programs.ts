/** The programs that benchmarks run. */
import { heapFlags, spawnChild } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { fileURLToPath } from "node:url"

/** Starts a script of the benchmarks with an IPC channel. Its standard output goes to standard error. */
export const startScript = (
  file: URL,
  args: ReadonlyArray<string>,
  env: Readonly<Record<string, string>> = {}
): ChildProcess =>
  spawnChild([process.execPath, ...process.execArgv, ...heapFlags, fileURLToPath(file), ...args], {
    stdio: ["ignore", 2, 2, "ipc"],
    env: { ...process.env, ...env }
  })
