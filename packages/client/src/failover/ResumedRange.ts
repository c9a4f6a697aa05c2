/** Reads a whole range, and goes on at another node, at the same revision, if the connection is lost. */
import { defaultTimeoutMs, type EntriesOptions, type Entry, millisOf } from "@distkv/core/internal/contract"
import { Effect, Stream } from "effect"
import type { Failure, Link } from "../calls/Link.ts"
import type { Chooser } from "../choice/Chooser.ts"
import type { Probed } from "../choice/Job.ts"
import { openStream } from "./Requests.ts"

/** The read fails after this many connections in a row that brought no entry. */
const maxFailures = 3

export const readResumed = <L extends Link & Probed>(
  chooser: Chooser<L>,
  options: EntriesOptions,
  failures = 0
): Stream.Stream<Entry, Failure> => {
  const opened = openStream(chooser, {
    kind: "copy",
    needsLeader: options.consistency !== "stale",
    timeoutMs: millisOf(options.timeout ?? defaultTimeoutMs),
    asksAll: false,
    isPinned: false,
    begin: (link) => link.entries(options)
  })
  return Stream.suspend(() => {
    let { after } = options
    let resume: ((lost: Failure) => Stream.Stream<Entry, Failure>) | null = null
    const entries = Stream.unwrap(Effect.map(opened, ([range, link]) => {
      resume = (lost) => {
        const count = after === options.after ? failures + 1 : 1
        if (count >= maxFailures) return Stream.fail(lost)
        chooser.blame(link)
        return readResumed(chooser, { ...options, after, atRevision: options.atRevision ?? range.revision }, count)
      }
      return Stream.mapArray(range.entries, (page) => {
        after = page.at(-1)!.key
        return page
      })
    }))
    return Stream.catch(
      entries,
      (failure) => resume !== null && isLoss(failure) ? resume(failure) : Stream.fail(failure)
    )
  })
}

const isLoss = ({ _tag }: Failure): boolean => _tag === "Unreachable" || _tag === "Shutdown" || _tag === "StorageFailed"
