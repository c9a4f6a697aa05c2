/** Runs a command whose descendants must end with it. It needs a POSIX shell. */
import { spawn } from "node:child_process"
import { once } from "node:events"
import { closeSync, openSync } from "node:fs"
import type { Command } from "./Processes.ts"

/**
 * A watchdog in the command's process group ends that group when descriptor 3 closes, and so also after this process
 * was killed. The group has ten seconds to clean up.
 */
const withWatchdog = `(trap "" TERM; read -r line <&3; kill -TERM 0; sleep 10; kill -KILL 0) & exec "$@" 3<&-`

export interface GroupOptions {
  readonly cwd: string
  /** Added to the environment of this process. */
  readonly env?: NodeJS.ProcessEnv
  /** The file to which the output is appended. */
  readonly log: string
  readonly limitMs: number
}

export const runInGroup = async (
  command: Command,
  { cwd, env, limitMs, log }: GroupOptions
): Promise<"passed" | "failed" | "timeout"> => {
  const out = openSync(log, "a")
  const child = spawn("sh", ["-c", withWatchdog, "sh", ...command], {
    cwd,
    env: { ...process.env, NO_COLOR: "1", ...env },
    stdio: ["ignore", out, out, "pipe"],
    detached: true
  })
  closeSync(out)
  const endGroup = (): void => void child.stdio[3]?.destroy()
  const limit = AbortSignal.timeout(Math.ceil(limitMs))
  limit.addEventListener("abort", endGroup)
  const [status]: Array<unknown> = await once(child, "exit").finally(endGroup)
  return limit.aborted ? "timeout" : status === 0 ? "passed" : "failed"
}
