/** The progress of long commands. It goes to standard error. */
import { Effect } from "effect"
import { noteLine } from "./Output.ts"
import { StandardStreams } from "./streams/OutputStream.ts"

/**
 * A terminal gets one line that is overwritten, and cleared at the end. Any other stream gets the latest line every
 * five seconds, if `isLogged`.
 */
export const withProgress = <A, E, R>(
  { isLogged }: { readonly isLogged: boolean },
  run: (show: (line: string) => void) => Effect.Effect<A, E, R>
): Effect.Effect<A, E, R> =>
  StandardStreams.use(({ stderr: { sink } }) => {
    let latest = ""
    const show = (line: string): void => {
      if (sink.isTerminal && line !== latest) sink.send(`\r\u001b[K${line}`, () => undefined)
      latest = line
    }
    if (sink.isTerminal || !isLogged) return Effect.ensuring(run(show), Effect.sync(() => show("")))
    const log = Effect.suspend(() => latest === "" ? Effect.void : noteLine(latest))
    return Effect.raceFirst(run(show), Effect.forever(Effect.delay(log, "5 seconds")))
  })

/** A line such as "deleted 12,000 keys". */
export const describeSteps = (verb: string, count: number, noun: string, isWaiting: boolean): string =>
  `${verb} ${count.toLocaleString("en-US")} ${noun}${count === 1 ? "" : "s"}` +
  (isWaiting ? "; waiting for the overloaded cluster" : "")
