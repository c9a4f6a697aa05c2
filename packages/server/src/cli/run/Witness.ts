/**
 * Tells whether a signal has reached the whole process group, as a terminal's Ctrl-C and systemd's SIGTERM do. The
 * command then has it already, and would take another for the demand to end at once. Node does not tell who has sent a
 * signal. So an idle shell waits in the group, and reports the signals that it gets.
 */
import { Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import { constants } from "node:os"
import { createInterface } from "node:readline"
import { duplicateSignalMs } from "../Signals.ts"

/** A supervisor that signals each process of a service needs a moment to reach all. */
const spreadMs = 50
/** A witness that was suspended must not hold a signal up. */
const answerMs = 5000

/** Answers each line, after the names of the signals so far. A signal makes `read` fail, as the end of input does. */
const script = (signals: ReadonlyArray<NodeJS.Signals>): string => `
${signals.map((signal) => `trap "echo ${signal}; got=1" ${constants.signals[signal]}`).join("\n")}
while got=; do
  if read -r _; then echo done; elif [ -z "$got" ]; then exit; fi
done`

export type AskWitness = (signal: NodeJS.Signals) => Effect.Effect<boolean>

/** Call the result when this process has got one of the signals. The witness is added to `helpers`. */
export const startWitness = Effect.fnUntraced(function*(
  signals: ReadonlyArray<NodeJS.Signals>,
  helpers: Set<number>
): Effect.fn.Return<AskWitness, never, Scope.Scope> {
  // All processes of a console get its signals, and Windows has no others.
  if (process.platform === "win32") return () => Effect.succeed(true)
  const fork = Effect.runForkWith(yield* Effect.context())
  const child = yield* Effect.acquireRelease(
    Effect.sync(() => spawn("/bin/sh", ["-c", script(signals)], { env: {}, stdio: ["pipe", "pipe", "ignore"] })),
    (child) => Effect.sync(() => child.kill("SIGKILL"))
  )
  if (child.pid !== undefined) helpers.add(child.pid)
  // Only a terminal is likely to signal the group of an image without a shell.
  child.on("error", ({ message }) => void fork(Effect.logDebug(`the command may get a Ctrl-C twice: ${message}`)))
  // A write fails only if the witness is gone, which `close` reports.
  child.stdin.on("error", () => undefined)
  const seenAt = new Map<string, number>()
  const waiting: Array<() => void> = []
  let isGone = false
  child.on("close", () => {
    isGone = true
    for (const answer of waiting.splice(0)) answer()
  })
  createInterface({ input: child.stdout }).on("line", (line) => {
    if (line === "done") waiting.shift()?.()
    else seenAt.set(line, performance.now())
  })
  const catchUp = Effect.callback<void>((resume) => {
    if (isGone) return resume(Effect.void)
    waiting.push(() => resume(Effect.void))
    child.stdin.write("\n")
  }).pipe(Effect.timeoutOption(answerMs))
  // The traps are set once it answers.
  yield* catchUp
  return (signal) => {
    const since = performance.now() - duplicateSignalMs
    return Effect.map(Effect.delay(catchUp, spreadMs), () => {
      const isSeen = (seenAt.get(signal) ?? -Infinity) > since
      seenAt.delete(signal)
      return isSeen
    })
  }
})
