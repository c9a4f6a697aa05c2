/**
 * Delays or fails system calls of a running process, with strace. The log is written with `pwrite64` to files in
 * synchronous mode, so its disk faults show in writes and not in syncs. Commits of the state end with `fdatasync`.
 *
 * Tracing slows down every system call of the process.
 */
import { atExit, isAlive, pidOf, until } from "@distkv/harness"
import { type ChildProcess, spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { trySystem } from "../run/Resources.ts"

/** The affected calls: all syncs, those of directories, or the writes to the log's files. */
export type Calls = "syncs" | "directory syncs" | "log writes"

export interface Injection {
  /** The number of calls that were delayed or failed so far. */
  readonly hits: () => number
  /** Stops the injection. */
  readonly stop: () => Promise<void>
}

/** The number of log segments that may be created during a fault. */
const segmentsAhead = 16

/** strace selects calls by file path, so future segments are listed too. */
const logFiles = (directory: string): ReadonlyArray<string> => {
  const log = join(directory, "log")
  const [latest = ""] = readdirSync(log).filter((name) => /^\d+\./.test(name)).sort().reverse()
  const [digits = ""] = latest.split(".")
  const ahead = Array.from(
    { length: segmentsAhead },
    (_, i) => String(Number(digits) + i).padStart(digits.length, "0") + latest.slice(digits.length)
  )
  return [...new Set([...readdirSync(log).filter((name) => /^\d+\./.test(name)), ...ahead])]
    .map((name) => join(log, name))
}

const syscalls: Readonly<Record<Calls, string>> = {
  syncs: "fdatasync,fsync",
  "directory syncs": "fsync",
  "log writes": "pwrite64,pwritev,write"
}

/** Tries strace on a child process. */
export const canTrace = (): boolean =>
  spawnSync("strace", ["-f", "-o", "/dev/null", "-e", "inject=fdatasync:delay_enter=1ms", "true"], { stdio: "ignore" })
    .status === 0

/** True if `tracer` traces all threads of the process. */
const isTracedBy = (pid: number, tracer: number): boolean =>
  readdirSync(`/proc/${pid}/task`).every((thread) =>
    readFileSync(`/proc/${pid}/task/${thread}/status`, "utf8").includes(`TracerPid:\t${tracer}\n`)
  )

/**
 * Injects a fault into these calls of a node. `how` is in strace's syntax: `delay_enter=200ms`, `error=EIO`. Resolves
 * once the fault is active or the process has exited.
 */
export const inject = async (node: ChaosNode, calls: Calls, how: string): Promise<Injection> => {
  const { process: victim } = node
  if (victim === null) return { hits: () => 0, stop: () => Promise.resolve() }
  const pid = pidOf(victim)
  const trace = `${node.directory}.trace`
  rmSync(trace, { force: true })
  const paths = calls !== "log writes" ? [] : logFiles(node.directory).flatMap((path) => ["-P", path])
  const set = syscalls[calls]
  const args = ["-f", "-qq", "-s", "0", "-o", trace, ...paths, "-e", `trace=${set}`, "-e", `inject=${set}:${how}`]
  const tracer = spawn("strace", [...args, "-p", String(pid)], { stdio: "ignore" })
  // SIGKILL would leave the traced process stopped. On SIGTERM, strace detaches first.
  const stopTracer = atExit(() => void tracer.kill("SIGTERM"))
  tracer.on("error", () => undefined)
  await once(tracer, "spawn")
  const stop = async (): Promise<void> => {
    await detach(tracer, pid)
    stopTracer()
  }
  try {
    await until(`${node.id} is traced`, 10_000, () => {
      if (!isAlive(victim)) return true
      if (!isAlive(tracer)) throw new Error("strace has ended")
      return isTracedBy(pid, pidOf(tracer)) ? true : undefined
    })
  } catch (error) {
    await stop()
    throw error
  }
  const hits = (): number =>
    existsSync(trace)
      ? readFileSync(trace, "utf8").split("\n").filter((line) => /\((INJECTED|DELAYED)\)$/.test(line)).length
      : 0
  return { hits, stop }
}

const detach = async (tracer: ChildProcess, pid: number): Promise<void> => {
  if (!isAlive(tracer)) return
  const gone = once(tracer, "exit")
  tracer.kill("SIGTERM")
  // If the traced process has exited meanwhile, strace may wait forever for one of its threads.
  const force = setTimeout(() => {
    tracer.kill("SIGKILL")
    // A killed tracer leaves the process stopped.
    trySystem("kill", "-CONT", String(pid))
  }, 2000)
  await gone
  clearTimeout(force)
}
