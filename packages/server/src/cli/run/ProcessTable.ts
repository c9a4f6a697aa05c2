/** Lists the processes of this machine: from `/proc` on Linux, and with `ps` on other kinds of Unix. */
import { Array, Effect, Result } from "effect"
import { execFile } from "node:child_process"
import { readdirSync, readFileSync, readlinkSync } from "node:fs"

export interface Process {
  readonly pid: number
  readonly parent: number
  readonly group: number
  /** Tells it from a later process with the same id. */
  readonly birth: string
  /** True if it has ended, and its parent has not collected its status yet. */
  readonly isZombie: boolean
  /** Its command line. A program may have replaced that by a title. */
  readonly readWords: () => ReadonlyArray<string>
}

/** A machine may have thousands of processes, and the node shares this thread. */
const readsPerTurn = 64

/** Empty if the process has ended since the listing. */
const readProc = (pid: string, file: string): string =>
  Result.getOrElse(Result.try(() => readFileSync(`/proc/${pid}/${file}`, "utf8")), () => "")

const describeInProc = (pid: string): ReadonlyArray<Process> => {
  const stat = readProc(pid, "stat")
  if (stat === "") return []
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ")
  return [{
    pid: Number(pid),
    parent: Number(fields[1]),
    group: Number(fields[2]),
    birth: fields[19]!,
    isZombie: fields[0] === "Z",
    readWords: () => readProc(pid, "cmdline").split("\0").filter((word) => word !== "")
  }]
}

const listInProc = Effect.try({
  try: () => {
    if (readlinkSync("/proc/self") !== String(process.pid)) throw new Error("/proc belongs to another namespace")
    return Array.chunksOf(readdirSync("/proc").filter((name) => /^\d+$/.test(name)), readsPerTurn)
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
      pid: Number(pid),
      parent: Number(parent),
      group: Number(group),
      birth: birth!,
      isZombie: state!.startsWith("Z"),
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
