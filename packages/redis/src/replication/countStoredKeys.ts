import type { Entry } from "@distkv/core"
import { Effect } from "effect"
import type { Container } from "../execution/Container.ts"
import { makeRunnerThread } from "../execution/RunnerThread.ts"
import { defaultTimeLimitMs, MiB } from "../protocol/Limits.ts"
import { largestBudget } from "../protocol/MemoryBudget.ts"
import { type JournalStore, Replayer } from "./Replayer.ts"

/** The entries of a store that no node serves, in the order of their keys, and without `to`. */
export type ScanEntries = (from: string, to: string) => Iterable<Entry>

const pageBytes = MiB

const toJournalStore = (scan: ScanEntries): JournalStore => ({
  getMany: (keys) =>
    Effect.sync(() => ({
      entries: keys.map((key) => [...scan(key, `${key}!`)].find((one) => one.key === key) ?? null)
    })),
  list: ({ after, from, to }) =>
    Effect.sync(() => {
      const entries: Array<Entry> = []
      let bytes = 0
      for (const entry of scan(after ?? from, to)) {
        if (entry.key === after) continue
        entries.push(entry)
        if ((bytes += entry.value.length) >= pageBytes) return { entries, more: true }
      }
      return { entries, more: false }
    })
})

/**
 * Counts the Redis keys of a store, or fails with the reason why it cannot. Only loading tells their number. That
 * happens in a thread, so that too little memory does not end the process.
 */
export const countStoredKeys = (
  scan: ScanEntries,
  container: Container,
  execArgv: Array<string>
): Effect.Effect<number, string> =>
  Effect.gen(function*() {
    const limits = { maxMemory: Infinity, budget: largestBudget, timeLimitMs: defaultTimeLimitMs }
    const run = yield* makeRunnerThread({ ...limits, policy: "noeviction", eventClasses: "" }, container, execArgv)
    const replayer = new Replayer(toJournalStore(scan), run, { describeExcess: (_, reason) => reason })
    yield* replayer.catchUp
    return replayer.stats!.keys
  }).pipe(Effect.scoped, Effect.mapError(({ message }) => message))
