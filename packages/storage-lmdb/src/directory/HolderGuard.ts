/**
 * Shows whether the process that wrote the holder's file still has it open, by the best means that the system has. None
 * of them ends when that process reads the file, and none outlasts it. So they also guard a weakly locked directory.
 */
import { lockDescriptor } from "@distkv/files/internal"
import { Result, Schema } from "effect"
import { spawnSync } from "node:child_process"
import { fstatSync, statSync } from "node:fs"

/** A lock on the descriptor, one that the program `flock` has put on it, or only its entry in `/proc`. */
export const Guard = Schema.Literals(["descriptor", "flock", "proc"])
export type Guard = typeof Guard.Type

/** The program shares the descriptor, so its lock stays after it has ended. Null if it is missing or fails. */
const runFlock = (descriptor: number, mode: "-s" | "-x"): "done" | "conflict" | null => {
  // On Deno, the lock does not stay with the descriptor.
  if (process.platform !== "linux" || "deno" in process.versions) return null
  const ended = Result.getOrNull(
    Result.try(() => spawnSync("flock", ["-n", mode, "0"], { stdio: [descriptor, "ignore", "pipe"], timeout: 10_000 }))
  )
  if (ended?.status === 0) return "done"
  return ended?.status === 1 && ended.stderr.length === 0 ? "conflict" : null
}

export const setGuard = (descriptor: number): Guard => {
  if (lockDescriptor(descriptor, "exclusive") === "done") return "descriptor"
  return runFlock(descriptor, "-x") === "done" ? "flock" : "proc"
}

interface Writer {
  readonly pid: number
  readonly descriptor: number
  readonly guard: Guard
}

const isListedInProc = (own: number, { descriptor, pid }: Writer): boolean => {
  // After a container's restart, both numbers may be the same again.
  if (pid === process.pid && descriptor === own) return false
  const listed = Result.getOrNull(Result.try(() => statSync(`/proc/${pid}/fd/${descriptor}`, { bigint: true })))
  const { dev, ino } = fstatSync(own, { bigint: true })
  return listed?.dev === dev && listed.ino === ino
}

/** `own` is this process's descriptor of the file. */
export const testGuard = (own: number, writer: Writer): "held" | "free" | "unknown" => {
  const { guard } = writer
  const outcome = guard === "descriptor" ? lockDescriptor(own, "shared") : guard === "flock" && runFlock(own, "-s")
  if (outcome === "done") return "free"
  return outcome === "conflict" || isListedInProc(own, writer) ? "held" : "unknown"
}

/** Who is not kept out by this guard alone. */
export const describeUnguarded = (guard: Guard | undefined): string => {
  if (guard === undefined || process.platform !== "linux") return "a second process"
  return guard === "proc" ? "another container" : "a container without the program flock"
}
