/**
 * The only writer of the log store. All waiting writes become durable in one commit (group commit), up to a size limit.
 * Because of that limit, the first of many large values need not wait for all others, and a busy disk does not look
 * like a stuck one.
 *
 * Writes are numbered in the order in which they were submitted, and become durable in that order. `Persisted` names
 * the last one that is completely durable. The first commit that fails or gets stuck stops the node, because the
 * content of the disk is then unknown.
 */
import { Clock, Duration, Effect, Queue } from "effect"
import { StorageFailed } from "../DistKvError.ts"
import { monotonicMs } from "../domain/Milliseconds.ts"
import type { LogWrite } from "../ports/LogStore.ts"
import { LogStore } from "../ports/LogStore.ts"
import { WriteBuffer } from "../raft/log/WriteBuffer.ts"
import type { Persisted } from "../raft/roles/NodeMessage.ts"
import { sleepUntilTick } from "./Ticks.ts"

interface Submission {
  readonly number: number
  readonly write: LogWrite
  readonly bytes: number
}

export interface Committer {
  /** Queues a write. It is durable once `Persisted` has this number or a higher one. */
  readonly submit: (number: number, write: LogWrite) => void
  /** When the oldest unfinished commit began (milliseconds, monotonic); null if there is none. */
  readonly busySince: () => number | null
  readonly counters: { commits: number; seconds: number; bytes: number }
  /** Runs until the node's scope closes. Fails with the first failed commit. */
  readonly run: Effect.Effect<never, StorageFailed>
  /** Runs beside it. Fails if a commit is stuck. */
  readonly watch: Effect.Effect<never, StorageFailed>
}

/** The number of checks within the time limit. A commit that is still unfinished after all of them is stuck. */
const looks = 10
/**
 * While a commit is late, the time between two checks passes in this many sleeps. Each takes a turn of the event loop,
 * so a commit gets the turns that it needs even if the host blocks every one of them.
 */
const sleepsPerLook = 10

/**
 * A commit takes a turn of the event loop, and in a turn a busy leader accepts more than a step. It would fall behind
 * its followers. So if more than two steps wait, a commit may hold up to this many.
 */
const maxSteps = 4

export interface CommitSize {
  /** The usual limit of a commit's records, in bytes. A larger entry has a commit of its own. */
  readonly stepBytes: number
  /** A commit exceeds that limit only as far as it would take this long, at the speed of the one before. */
  readonly quickMs: number
}

/** `persisted` is called synchronously after each commit, with its size. So is `timed`, with its times. */
export const make = Effect.fnUntraced(function*(
  commitTimeout: Duration.Duration,
  { quickMs, stepBytes }: CommitSize,
  persisted: (message: Persisted, bytes: number) => void,
  timed: (beganAt: number, ms: number) => void
): Effect.fn.Return<Committer, never, LogStore> {
  const store = yield* LogStore
  const clock = yield* Clock.Clock
  const queue = yield* Queue.unbounded<Submission>()
  const counters = { commits: 0, seconds: 0, bytes: 0 }
  let busySince: number | null = null
  const now = () => monotonicMs(clock)
  const limitMs = Duration.toMillis(commitTimeout)

  // A separate watch costs nothing per commit, unlike a timeout around each, and also detects a commit that cannot be
  // interrupted. It counts its checks instead of reading a clock: after the whole process was paused for a minute, a
  // clock would make the disk look stuck.
  const watch = Effect.gen(function*() {
    let seen = 0
    let last = counters.commits
    while (seen <= looks) {
      if (seen === 0) yield* sleepUntilTick(limitMs / looks)
      else for (let i = 0; i < sleepsPerLook; i++) yield* Effect.sleep(Duration.millis(limitMs / looks / sleepsPerLook))
      seen = busySince === null || counters.commits !== last ? 0 : seen + 1
      last = counters.commits
    }
    return yield* new StorageFailed({
      message: `a log commit has taken more than ${limitMs} ms: the disk is stuck. This node stops; ` +
        "check the disk, then start it again"
    })
  })

  const run = Effect.gen(function*() {
    let quickBytes = 0
    while (true) {
      const waiting = yield* Queue.takeAll(queue)
      const steps = waiting.reduce((sum, { bytes }) => sum + bytes, 0) > 2 * stepBytes ? maxSteps : 1
      for (let from = 0; from < waiting.length;) {
        const limit = Math.max(stepBytes, Math.min(quickBytes, steps * stepBytes))
        let to = from
        let bytes = 0
        do bytes += waiting[to++]!.bytes
        while (to < waiting.length && bytes + waiting[to]!.bytes <= limit)
        const write = merged(waiting, from, to)
        const began = now()
        busySince = began
        yield* Effect.uninterruptible(store.write(write))
        busySince = null
        counters.commits++
        const ms = now() - began
        quickBytes = bytes * quickMs / Math.max(ms, 1)
        counters.seconds += ms / 1000
        counters.bytes += bytes
        timed(began, ms)
        persisted(completion(waiting[to - 1]!.number, write), bytes)
        from = to
      }
    }
  })

  return {
    submit: (number, write) => {
      busySince ??= now()
      const bytes = bytesOf(write)
      if (bytes <= stepBytes) Queue.offerUnsafe(queue, { number, write, bytes })
      else for (const part of partsOf(number, write, stepBytes)) Queue.offerUnsafe(queue, part)
    },
    busySince: () => busySince,
    counters,
    run,
    watch
  }
})

/** Splits a large write. All parts but the last have the number of the write before, because this one is incomplete. */
const partsOf = (number: number, write: LogWrite, stepBytes: number): ReadonlyArray<Submission> => {
  const { entries } = write
  const parts: Array<Submission> = []
  let rest: LogWrite = write
  for (let from = 0; from < entries.length;) {
    let to = from
    let bytes = 0
    do bytes += entries[to++]!.record.length
    while (to < entries.length && bytes + entries[to]!.record.length <= stepBytes)
    parts.push({
      number: to === entries.length ? number : number - 1,
      write: { ...rest, entries: entries.slice(from, to) },
      bytes
    })
    rest = { hardState: null, entries: [] }
    from = to
  }
  return parts
}

const merged = (waiting: ReadonlyArray<Submission>, from: number, to: number): LogWrite => {
  if (to === from + 1) return waiting[from]!.write
  const buffer = new WriteBuffer()
  for (let i = from; i < to; i++) buffer.add(waiting[i]!.write)
  return buffer.take()
}

const bytesOf = ({ entries }: LogWrite): number => {
  let bytes = 0
  for (const { record } of entries) bytes += record.length
  return bytes
}

const completion = (number: number, write: LogWrite): Persisted => {
  const last = write.entries.at(-1)
  return {
    _tag: "Persisted",
    number,
    hardState: write.hardState,
    last: last === undefined ? write.reset ?? null : { term: last.term, index: last.index }
  }
}
