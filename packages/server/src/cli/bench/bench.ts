/** Loads a running cluster with closed-loop clients, and measures throughput and latency. */
import { type ClientError, type ClientOptions, DistKvClient } from "@distkv/client"
import { type EncryptionJson, endpointsOf } from "@distkv/client/internal"
import { defaultTimeoutMs, monotonicMs } from "@distkv/core/internal"
import { Clock, Duration, Effect, Fiber, Ref, Schedule, type Scope } from "effect"
import { randomBytes } from "node:crypto"
import { deleteAll } from "../commands/deleteAll.ts"
import { clientOptions } from "../Connection.ts"
import { failed } from "../ExitStatus.ts"
import type { EndpointFlags } from "../Flags.ts"
import { noteLine, printJson, printLine, styled, table } from "../Output.ts"
import { makeStopHandler, stopSignals } from "../Signals.ts"
import { Caller } from "./Caller.ts"
import { progressLine } from "./progressLine.ts"
import { Tally, type TallyJson } from "./Tally.ts"

export interface BenchFlags {
  readonly endpoints: EndpointFlags
  readonly clients: number
  readonly duration: Duration.Duration
  readonly warmUp: Duration.Duration
  readonly valueSize: number
  /** The fraction of reads, from 0 to 1. */
  readonly readRatio: number
  readonly keys: number
  readonly consistency: "linearizable" | "lease" | "stale"
  readonly timeout: Duration.Duration | undefined
  readonly json: boolean
}

/** The pause of a client after a failure, so that it does not flood an overloaded cluster. */
const pauseAfterFailure = Duration.millis(50)

interface Load {
  readonly flags: BenchFlags
  /** The prefix of all keys, which is unique to this run. */
  readonly prefix: string
  readonly callers: ReadonlyArray<Caller>
  readonly value: Uint8Array
  readonly nowMs: () => number
}

/** The counts of one phase. */
interface Counts {
  readonly writes: Tally
  readonly reads: Tally
}

const keyPath = ({ prefix }: Load, key: number): string => `/v1/kv/${encodeURIComponent(`${prefix}${key}`)}`

/** Runs every client until the time is over, or until `stopped` is true. */
const runFor = (load: Load, counts: Counts, duration: Duration.Duration, stopped: Ref.Ref<boolean>) => {
  const { consistency, keys, readRatio } = load.flags
  const ends = load.nowMs() + Duration.toMillis(duration)
  const client = Effect.fnUntraced(function*(caller: Caller) {
    while (load.nowMs() < ends && !(yield* Ref.get(stopped))) {
      const path = keyPath(load, Math.floor(Math.random() * keys))
      const reads = Math.random() < readRatio
      const tally = reads ? counts.reads : counts.writes
      const asked = load.nowMs()
      const code = yield* reads
        ? caller.call("GET", `${path}?consistency=${consistency}`, undefined)
        : caller.call("PUT", path, load.value)
      if (code === undefined) tally.succeeded(load.nowMs() - asked)
      else {
        tally.failed(code)
        yield* Effect.sleep(pauseAfterFailure)
      }
    }
  })
  return Effect.forEach(load.callers, client, { concurrency: "unbounded", discard: true })
}

/** The number of concurrent writes before the measurement. */
const fillers = 64

/** Retries a write for about ten seconds, which covers an election. */
const retryPolicy = { schedule: Schedule.spaced(pauseAfterFailure), times: 200 }

const isTransient = (error: ClientError): boolean => error._tag === "Overloaded" || error._tag === "NoLeader"

/** Writes every key, so that every read finds one. Uses any endpoint, like other commands. */
const fill = ({ flags, prefix, value }: Load, store: typeof DistKvClient.Service, stopped: Ref.Ref<boolean>) => {
  const write = Effect.fnUntraced(function*(key: number) {
    if (yield* Ref.get(stopped)) return
    const { timeout } = flags
    yield* Effect.retry(store.set(`${prefix}${key}`, value, { timeout }), { while: isTransient, ...retryPolicy })
  })
  const keys = Array.from({ length: flags.keys }, (_, key) => key)
  return Effect.forEach(keys, write, { concurrency: fillers, discard: true })
}

/** Shows the counts on a terminal until interrupted. */
const show = Effect.fnUntraced(function*(load: Load, counts: Counts, begins: number) {
  const { stderr } = process
  if (load.flags.json || !stderr.isTTY) return
  const totalMs = Duration.toMillis(load.flags.duration)
  const line = () => {
    const elapsed = Math.max(1, load.nowMs() - begins)
    const tallies = [counts.writes, counts.reads]
    const count = tallies.reduce((sum, { successes }) => sum + successes, 0)
    return progressLine({
      part: elapsed / totalMs,
      perSecond: 1000 * count / elapsed,
      p99Ms: Math.max(...tallies.map((tally) => tally.percentileMs(99))),
      errors: tallies.reduce((sum, { failures }) => sum + failures, 0)
    })
  }
  return yield* Effect.sync(() => stderr.write(`\r\u001b[K${line()}`)).pipe(
    Effect.andThen(Effect.sleep(Duration.millis(200))),
    Effect.forever,
    Effect.ensuring(Effect.sync(() => stderr.write("\r\u001b[K")))
  )
})

/** While this scope is open, a stop signal ends the load only, so that the results are printed and the keys deleted. */
const stopOnSignal: Effect.Effect<Ref.Ref<boolean>, never, Scope.Scope> = Effect.gen(function*() {
  const stopped = yield* Ref.make(false)
  const stop = makeStopHandler(() => Effect.runSync(Ref.set(stopped, true)))
  yield* Effect.acquireRelease(
    Effect.sync(() => stopSignals.forEach((signal) => process.on(signal, stop))),
    () => Effect.sync(() => stopSignals.forEach((signal) => process.off(signal, stop)))
  )
  return stopped
})

const formatCells = (name: string, { count, errors, latencyMs, perSecond }: TallyJson): ReadonlyArray<string> => {
  const ms = (value: number) => value.toFixed(value < 10 ? 2 : 1)
  const { max, p50, p90, p99, p999 } = latencyMs
  const failures = Object.entries(errors).map(([code, times]) => `${times} ${code}`).join(", ")
  return [name, String(count), perSecond.toFixed(0), ...[p50, p90, p99, p999, max].map(ms), failures]
}

const heads = ["", "calls", "a second", "p50 ms", "p90", "p99", "p99.9", "max", "failed"]

/** The implementation that encrypts each node's packets; null if the node does not report it. */
type Encryption = Readonly<Record<string, EncryptionJson | null>>

/** Asks each node under load. Nodes that do not answer are left out: the results already show their failures. */
const fetchEncryption = Effect.fnUntraced(
  function*(flags: BenchFlags, options: ClientOptions): Effect.fn.Return<Encryption> {
    const asked = yield* Effect.forEach(
      options.endpoints,
      (endpoint) =>
        DistKvClient.make({ ...options, endpoints: [endpoint] }).pipe(
          Effect.andThen((node) => node.cluster({ timeout: flags.timeout })),
          Effect.map(({ encryption = null, nodeId }) => [[nodeId, encryption] as const]),
          Effect.orElseSucceed(() => [])
        ),
      { concurrency: 16 }
    )
    return Object.fromEntries(asked.flat())
  }
)

/** A single name if all nodes have the same. */
const encryptionLine = (encryption: Encryption): string => {
  const formatKind = (kind: EncryptionJson | null) =>
    kind === null ? "unknown" : kind === "native" ? "native code" : kind
  const kinds = new Set(Object.values(encryption).map(formatKind))
  const one = kinds.size === 1 ? [...kinds][0] : undefined
  const each = Object.entries(encryption).map(([id, kind]) => `${id}: ${formatKind(kind)}`)
  return `SSH between the nodes: ${one ?? (each.length === 0 ? "unknown" : each.join(", "))}`
}

const report = Effect.fnUntraced(function*(flags: BenchFlags, options: ClientOptions, counts: Counts, seconds: number) {
  const encryption = yield* fetchEncryption(flags, options)
  const { endpoints } = options
  const { clients, consistency, json, keys, readRatio, valueSize } = flags
  const writes = counts.writes.json(seconds)
  const reads = counts.reads.json(seconds)
  if (json) {
    const load = { clients, seconds, valueSize, readRatio, keys, consistency, endpoints, encryption }
    return yield* printJson({ ...load, writes, reads })
  }
  yield* printLine(
    `${styled("bold", `${clients} clients`)} for ${
      seconds.toFixed(1)
    } s, values of ${valueSize} bytes, ${keys} keys, ` +
      `${Math.round(readRatio * 100)} % ${consistency} reads`
  )
  yield* printLine(encryptionLine(encryption))
  const rows = [
    ...readRatio < 1 ? [formatCells("writes", writes)] : [],
    ...readRatio > 0 ? [formatCells("reads", reads)] : []
  ]
  for (const line of table([heads, ...rows])) yield* printLine(line)
})

/** Deletes the keys. They remain if the cluster has lost its leader. */
const cleanUp = (store: typeof DistKvClient.Service, prefix: string) =>
  deleteAll(store, { prefix }, () => undefined).pipe(
    Effect.catch((error) => noteLine(`distkv: the keys under ${prefix} could not be deleted: ${error.message}`))
  )

/** Runs the benchmark. Fails if no call succeeded. */
export const bench = Effect.fnUntraced(function*(flags: BenchFlags) {
  const clock = yield* Clock.Clock
  const nowMs = () => monotonicMs(clock)
  const options = yield* clientOptions(flags.endpoints)
  const endpoints = yield* Effect.fromResult(endpointsOf(options))
  const store = yield* DistKvClient.make(options)
  const prefix = `distkv-bench/${randomBytes(6).toString("hex")}/`
  const timeoutMs = flags.timeout === undefined ? defaultTimeoutMs : Duration.toMillis(flags.timeout)
  // This comes first, so that it stays in force until the keys are deleted.
  const stopped = yield* stopOnSignal
  // Fails with the usual message if no node can be reached.
  yield* store.set(`${prefix}0`, new Uint8Array(flags.valueSize), { timeout: flags.timeout })
  yield* Effect.addFinalizer(() => cleanUp(store, prefix))
  const callers = yield* Effect.acquireRelease(
    Effect.sync(() =>
      Array.from(
        { length: flags.clients },
        (_, i) => new Caller(endpoints[i % endpoints.length]!, timeoutMs)
      )
    ),
    (all) => Effect.sync(() => all.forEach((caller) => caller.close()))
  )
  const load: Load = { flags, prefix, callers, nowMs, value: new Uint8Array(flags.valueSize).fill(120) }
  if (flags.readRatio > 0) yield* fill(load, store, stopped)
  yield* runFor(load, { writes: new Tally(), reads: new Tally() }, flags.warmUp, stopped)

  const counts: Counts = { writes: new Tally(), reads: new Tally() }
  const began = nowMs()
  const shown = yield* Effect.forkChild(show(load, counts, began))
  yield* runFor(load, counts, flags.duration, stopped)
  yield* Fiber.interrupt(shown)
  const seconds = (nowMs() - began) / 1000
  yield* report(flags, options, counts, Math.round(seconds * 1000) / 1000)
  const succeeded = counts.writes.successes + counts.reads.successes
  if (succeeded > 0) return
  const isInterrupted = yield* Ref.get(stopped)
  return yield* failed(isInterrupted ? "interrupted before anything was measured" : "no call succeeded")
}, Effect.scoped)
