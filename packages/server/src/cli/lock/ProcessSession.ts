/**
 * Signals and ends a command together with its children. The command leads a session of its own, which its children
 * stay in even if they start process groups, as `timeout` does. Without `/proc`, only its own group is found.
 */
import { Effect, Result, type Scope } from "effect"
import { spawn } from "node:child_process"
import { existsSync, readdirSync, readFileSync } from "node:fs"
import { signalProcess } from "../child/Relaying.ts"
import { noteLine } from "../Output.ts"

const pollMs = 20
/** A process that belongs to another user, or is stuck in the kernel, can survive SIGKILL. */
const killMs = 2000

/** Like `signalProcess`, for a process group. Windows has no groups. */
export const signalGroup = (group: number, signal: NodeJS.Signals | 0): boolean =>
  signalProcess(process.platform === "win32" ? group : -group, signal)

/** The process groups of the session that have running processes. */
const listGroups = (session: number): ReadonlySet<number> => {
  if (!existsSync("/proc/self/stat")) return new Set(signalGroup(session, 0) ? [session] : [])
  return new Set(
    readdirSync("/proc").filter((name) => /^\d+$/.test(name)).flatMap((pid) => {
      // The process may have ended since the listing.
      const stat = Result.getOrElse(Result.try(() => readFileSync(`/proc/${pid}/stat`, "latin1")), () => "")
      const [state, , group, itsSession] = stat.slice(stat.lastIndexOf(")") + 2).split(" ")
      return Number(itsSession) === session && state !== "Z" ? [Number(group)] : []
    })
  )
}

/** Sends SIGTERM, then SIGKILL after `graceMs`, and waits until no process is left. */
export const endSession = Effect.fnUntraced(function*(session: number, graceMs: number): Effect.fn.Return<void> {
  const signalAll = (signal: NodeJS.Signals | 0): boolean => {
    const groups = listGroups(session)
    for (const group of groups) signalGroup(group, signal)
    return groups.size > 0
  }
  const killAt = performance.now() + graceMs
  signalAll("SIGTERM")
  while (signalAll(performance.now() < killAt ? 0 : "SIGKILL")) {
    yield* Effect.sleep(pollMs)
    if (performance.now() > killAt + killMs && signalAll("SIGKILL")) {
      return yield* noteLine(`distkv: some processes of session ${session} could not be ended`)
    }
  }
})

/** Reads a session id, and kills that session if its input ends before a second line. */
const watchdogScript = `
read -r session && [ -n "$session" ] || exit
read -r _ && exit
kill -s KILL -- "-$session"
for file in /proc/[0-9]*/stat; do
  read -r stat < "$file" || continue
  set -- \${stat##*) }
  [ "$4" = "$session" ] && kill -s KILL "\${stat%% *}"
done`

/**
 * Starts a process that kills a session if this process dies before the scope closes, even by SIGKILL. The returned
 * function names the session.
 */
export const watchdog: Effect.Effect<(session: number) => void, never, Scope.Scope> = Effect.acquireRelease(
  Effect.sync(() => {
    const child = spawn("/bin/sh", ["-c", watchdogScript], { detached: true, stdio: ["pipe", "ignore", "ignore"] })
    const warn = ({ message }: Error) =>
      console.error(`distkv: if this process is killed, the command will keep running: ${message}`)
    child.on("error", warn).unref()
    // A write fails only if the watchdog is gone, and then there is nothing to call off.
    return child.stdin.on("error", () => undefined)
  }),
  (input) => Effect.callback<void>((resume) => void input.end("\n", () => resume(Effect.void)))
).pipe(Effect.map((input) => (session) => void input.write(`${session}\n`)))
