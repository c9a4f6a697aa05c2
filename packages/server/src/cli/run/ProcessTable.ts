/** Lists the processes of this machine: from `/proc` on Linux, and with `ps` on other kinds of Unix. */
import { Array, Effect } from "effect"
import { execFile } from "node:child_process"
import { readdirSync, readlinkSync } from "node:fs"
import { readProc, readSignals, readStat, readStreams, type SignalState, type Streams } from "./ProcessDetails.ts"

export interface Process {
  readonly pid: number
  readonly parent: number
  readonly group: number
  /** When it has started, which tells it from a later process with the same id. */
  readonly birth: number
  /** A zombie has ended, and its parent has not collected its status yet. */
  readonly state: "running" | "sleeping" | "suspended" | "zombie"
  /** Its command line. A program may have replaced that by a title. */
  readonly readWords: () => ReadonlyArray<string>
  /** These two return undefined if the system does not tell. */
  readonly readSignals: () => SignalState | undefined
  readonly readStreams: () => Streams | undefined
}

/** A process of which the system tells nothing but its id. */
export const describeById = (pid: number): Process => ({
  pid,
  parent: process.pid,
  group: pid,
  birth: 0,
  state: "sleeping",
  readWords: () => [],
  readSignals: () => undefined,
  readStreams: () => undefined
})

/** A wait for the disk counts as running. */
const states: Readonly<Record<string, Process["state"]>> = {
  R: "running",
  D: "running",
  U: "running",
  T: "suspended",
  Z: "zombie"
}

/** A machine may have thousands of processes, and the node shares this thread. */
const readsPerTurn = 64

const describeInProc = (pid: number): ReadonlyArray<Process> => {
  const fields = readStat(pid)
  if (fields.length === 0) return []
  return [{
    pid,
    parent: Number(fields[1]),
    group: Number(fields[2]),
    birth: Number(fields[19]),
    state: states[fields[0]!] ?? "sleeping",
    readWords: () => readProc(pid, "cmdline").split("\0").filter((word) => word !== ""),
    readSignals: () => readSignals(pid),
    readStreams: () => readStreams(pid)
  }]
}

const listInProc = Effect.try({
  try: () => {
    if (readlinkSync("/proc/self") !== String(process.pid)) throw new Error("/proc belongs to another namespace")
    return Array.chunksOf(readdirSync("/proc").filter((name) => /^\d+$/.test(name)).map(Number), readsPerTurn)
  },
  catch: (cause) => (cause as Error).message
}).pipe(
  Effect.flatMap(Effect.forEach((pids) => Effect.map(Effect.yieldNow, () => pids.flatMap(describeInProc)))),
  Effect.map((chunks) => chunks.flat())
)

/** `lstart` has five words, as in `Thu Jan  1 12:00:00 2026`. */
const psLine = /^\s*(\d+)\s+(\d+)\s+(\d+)\s+(\S+)\s+((?:\S+\s+){4}\d+) *(.*)$/gm
const psArguments = ["-Aww", ...["pid", "ppid", "pgid", "stat", "lstart", "args"].flatMap((name) => ["-o", `${name}=`])]

/** `ps` does not show where an argument ends, so each word counts as one. */
export const listWithPs: Effect.Effect<ReadonlyArray<Process>, string> = Effect.callback((resume) => {
  const options = { env: { LC_ALL: "C" }, maxBuffer: Infinity }
  const ps = execFile("/bin/ps", psArguments, options, (error, text) => {
    if (error !== null) return resume(Effect.fail(error.message))
    const listed = [...text.matchAll(psLine)].map(([, pid, parent, group, state, birth, line]): Process => ({
      ...describeById(Number(pid)),
      parent: Number(parent),
      group: Number(group),
      birth: Date.parse(birth!),
      state: states[state![0]!] ?? "sleeping",
      readWords: () => line!.split(" ")
    }))
    resume(Effect.succeed(listed.filter(({ pid }) => pid !== ps.pid)))
  })
})

/** Fails with the reason if the system does not tell. */
export const listProcesses: Effect.Effect<ReadonlyArray<Process>, string> = Effect.suspend(() =>
  // A Ctrl-C ends `ps` too.
  process.platform === "linux" ? listInProc : Effect.retry(listWithPs, { times: 2 })
)
