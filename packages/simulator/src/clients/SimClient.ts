/**
 * Clients of the store in a random run: fibers on a node that call its `DistKv` and record their calls and answers.
 *
 * Every value is written only once per run, so that a read identifies its write. Keys beginning with `m/` are for calls
 * on several keys, the others for calls on a single key.
 */
import type { DistKv, Entry, IdempotencyKey, NodeId, ServiceError } from "@distkv/core"
import { Effect, Result } from "effect"
import { deadlineGraceMs } from "../invariants/history/FinalFailures.ts"
import { type AppliedHistory, textOf } from "../invariants/state/AppliedHistory.ts"
import type { Prng } from "../world/Prng.ts"
import type { SimHost } from "../world/SimHost.ts"
import type { ShownEntry } from "./EntryModel.ts"
import type { CallInput, CallOutput, History } from "./History.ts"
import { callText, isWrite, resultText } from "./History.ts"
import { drawModify, type ModifyInput, requestModify } from "./ModifyCalls.ts"
import { drawPast, type PastInput, requestPast } from "./PastCalls.ts"
import { askOutcome, maxAttempts, SimSession, withRetries } from "./SimSession.ts"
import { drawTxn, requestTxn, type TxnInput } from "./TxnCalls.ts"
import { runWatcher } from "./WatchCalls.ts"

/** The behaviour of clients, chosen for each run. */
export interface Workload {
  readonly keys: number
  /** Mean milliseconds between a client's calls in a storm. */
  readonly thinkMs: number
  /** Probability of the next call without waiting for the answer. */
  readonly impatience: number
  /** Weight of each kind of call. */
  readonly mix: Readonly<
    Record<Exclude<CallInput["op"], (PastInput | ModifyInput | TxnInput)["op"]> | "compareAndSet" | "staleGet", number>
  >
  /** Probability that a call is one of `PastCalls` instead. */
  readonly past?: number | undefined
  /** Probability that a call is one of `ModifyCalls` instead. */
  readonly modify?: number | undefined
  /** True if each node also has a client of `LeaseClient`. */
  readonly leases?: boolean | undefined
  /** True if each node also has the clients of `TokenLoad`. */
  readonly tokens?: boolean | undefined
  /** True if each node also has the clients of `RecipeLoad`. */
  readonly recipes?: boolean | undefined
  /** True if each node also has the clients of `CounterLoad`. No seed draws this: their test sets it. */
  readonly counters?: boolean | undefined
  /** The same for `NestedLoad`. */
  readonly nested?: boolean | undefined
  /** The same for `IndexLoad`. */
  readonly indexes?: boolean | undefined
  /** Probability that a call is one of `TxnCalls` instead. */
  readonly txn?: number | undefined
  /** Probability that a client also watches. */
  readonly watch?: number | undefined
  /** Probability of a lease read among reads that are not stale. The results must not differ. */
  readonly leaseReads: number
  /** Range of the calls' timeouts, in milliseconds. */
  readonly timeoutMs: readonly [number, number]
  /** Probability that a write has an idempotency key, and is retried if its outcome is unknown. */
  readonly keyed: number
  /** Values are padded to at most this length. */
  readonly valueLength: number
}

/** The same workload without writes. */
export const readingOnly = (workload: Workload): Workload => ({
  ...workload,
  mix: {
    get: 3,
    staleGet: workload.mix.staleGet,
    list: workload.mix.list,
    set: 0,
    compareAndSet: 0,
    delete: 0,
    deleteRange: 0,
    setMany: 0
  },
  modify: 0,
  txn: 0
})

/** Null means a pause. Times are in milliseconds. A patient client waits for each answer before the next call. */
export type CallPace = { readonly thinkMs: number; readonly isPatient: boolean } | null

/** The same workload with writes of single keys only. */
export const writingOnly = (workload: Workload): Workload => ({
  ...readingOnly(workload),
  mix: { get: 0, staleGet: 0, list: 0, set: 3, compareAndSet: 0, delete: 0, deleteRange: 0, setMany: 0 },
  past: 0
})

export interface ClientParts {
  readonly node: NodeId
  readonly run: number
  readonly host: SimHost
  readonly kv: DistKv["Service"]
  readonly history: History
  /** The log, for clients that watch. */
  readonly applied?: AppliedHistory | undefined
  readonly random: Prng
  readonly workload: Workload
  /** The client's current pace. */
  readonly pace: () => CallPace
  /** Returns a number that is unique in this world. */
  readonly nextSerial: () => number
}

const shown = (entry: Entry): ShownEntry => ({ value: textOf(entry.value), modRevision: entry.modRevision })

const shownOrNull = (entry: Entry | null): ShownEntry | null => entry === null ? null : shown(entry)

/** Maximum number of pending calls per client. */
const maxPending = 8

/** Runs a client, which makes one call after another. */
export const runClient = (parts: ClientParts): Effect.Effect<never> => {
  const { pace, random, workload } = parts
  const known = new Map<string, number>()
  const session = new SimSession(parts.kv)
  let pending = 0
  const once = Effect.suspend(() => {
    const now = pace()
    if (now === null) return Effect.sleep(200)
    pending++
    const call = Effect.ensuring(perform(parts, drawInput(parts, known), known, session), Effect.sync(() => pending--))
    const isImpatient = !now.isPatient && pending < maxPending && random.chance(workload.impatience)
    const called = isImpatient ? Effect.forkChild(call, { startImmediately: true }) : call
    return Effect.andThen(called, Effect.sleep(random.exponential(now.thinkMs)))
  })
  const { applied } = parts
  const watches = applied !== undefined && random.fork("watches").chance(workload.watch ?? 0)
  return watches
    ? Effect.andThen(Effect.forkChild(runWatcher(parts, applied)), Effect.forever(once))
    : Effect.forever(once)
}

/** Makes one call and records it. */
export const perform = (
  parts: ClientParts,
  input: CallInput,
  known: Map<string, number> = new Map(),
  session: SimSession | null = null
): Effect.Effect<void> =>
  Effect.suspend(() => {
    const { history, host, kv, node, random, run, workload } = parts
    // A process that has just lost power makes no more calls.
    if (host.isDead) return Effect.never
    const { world } = host
    const timeoutMs = Math.round(random.between(...workload.timeoutMs))
    const call = history.begin({
      node,
      run,
      input,
      calledAt: world.now,
      calledAtLocal: host.runningMs,
      timeoutMs
    })
    world.timeline.record(world.now, node, () => `#${call.id} ${callText(call)}`)
    const keyed = session !== null && isWrite(input) && random.chance(workload.keyed) ? session : null
    const sent = keyed === null ? request(kv, input, timeoutMs) : keyedRequest(kv, keyed, input, timeoutMs)
    const ended = Effect.map(Effect.result(sent), (result) => {
      const output = Result.isSuccess(result) ? result.success : failedOutput(result.failure)
      if (output !== null) remember(known, input, output)
      history.end(
        call,
        world.now,
        output === null
          ? { _tag: "Failed", error: (result as Result.Failure<never, ServiceError>).failure }
          : { _tag: "Answered", output }
      )
      world.timeline.mixText(resultText(call))
      world.timeline.record(world.now, node, () => `#${call.id} -> ${resultText(call)}`)
      const late = host.runningMs - call.calledAtLocal - timeoutMs -
        deadlineGraceMs * (keyed === null ? 1 : maxAttempts + 1)
      // A copy of a range waits for a checkpoint, which takes as long as it takes, and its reader may be slow.
      if (late > 0 && input.op !== "entries") {
        world.violate("I27", `#${call.id} on ${node} is settled ${late.toFixed(0)} ms after its deadline`)
      }
      return result
    })
    return Effect.flatMap(ended, (result) =>
      Result.isSuccess(result)
        ? Effect.void
        : Effect.map(askOutcome(kv, result.failure, random), (outcome) => {
          if (outcome === null) return
          history.outcomes.push({ call, outcome })
          world.timeline.record(world.now, node, () => `#${call.id} was ${outcome}`)
        }))
  })

/** Opening the session and the attempts share the timeout. */
const keyedRequest = (
  kv: DistKv["Service"],
  session: SimSession,
  input: CallInput,
  timeoutMs: number
): Effect.Effect<CallOutput, ServiceError> =>
  Effect.flatMap(session.key(timeoutMs / 4), (key) =>
    key === null
      ? request(kv, input, timeoutMs / 2)
      : withRetries((left) => request(kv, input, left, key), timeoutMs / 2))

/** The answer in an error of the service; null if it has none. */
const failedOutput = (error: ServiceError): CallOutput | null => {
  switch (error._tag) {
    case "KeyNotFound":
      return { _tag: "Read", revision: error.revision, entry: null }
    case "CompareFailed":
      return { _tag: "CompareFailed", revision: error.revision, current: shownOrNull(error.current) }
    default:
      return null
  }
}

/** Remembers the latest seen revision of a key, for compare-and-set. */
const remember = (known: Map<string, number>, input: CallInput, output: CallOutput): void => {
  if (input.op !== "get" && input.op !== "set") return
  if (output._tag === "Read") known.set(input.key, output.entry?.modRevision ?? 0)
  if (output._tag === "Set") known.set(input.key, output.revision)
  if (output._tag === "CompareFailed") known.set(input.key, output.current?.modRevision ?? 0)
}

const request = (
  kv: DistKv["Service"],
  input: CallInput,
  timeout: number,
  idempotencyKey?: IdempotencyKey
): Effect.Effect<CallOutput, ServiceError> => {
  switch (input.op) {
    case "get":
      return Effect.map(
        kv.get(input.key, {
          timeout,
          consistency: input.stale ? "stale" : input.lease === true ? "lease" : "linearizable"
        }),
        (entry): CallOutput => ({ _tag: "Read", revision: entry.revision, entry: shown(entry) })
      )
    case "set":
      return Effect.map(
        kv.set(input.key, input.value, {
          timeout,
          previous: input.previous,
          ...input.ifRevision !== null && { ifRevision: input.ifRevision },
          idempotencyKey
        }),
        ({ created, previous, revision }): CallOutput => ({
          _tag: "Set",
          revision,
          created,
          previous: previous === undefined ? undefined : shownOrNull(previous)
        })
      )
    case "delete":
      return Effect.map(
        kv.delete(input.key, {
          timeout,
          ...input.ifRevision !== null && { ifRevision: input.ifRevision },
          previous: input.previous,
          idempotencyKey
        }),
        ({ deleted, previous, revision }): CallOutput => ({
          _tag: "Deleted",
          revision,
          deleted: deleted ? 1 : 0,
          previous: previous === undefined ? undefined : shownOrNull(previous)
        })
      )
    case "list":
      return Effect.map(kv.list({ prefix: input.prefix, timeout }), ({ entries, revision }): CallOutput => ({
        _tag: "Listed",
        revision,
        entries: Object.fromEntries(entries.map((entry) => [entry.key, shown(entry)]))
      }))
    case "deleteRange":
      return Effect.map(
        kv.deleteRange({ prefix: input.prefix, limit: input.limit ?? undefined, timeout, idempotencyKey }),
        ({ deleted, more, revision }): CallOutput => ({ _tag: "Deleted", revision, deleted, more })
      )
    case "setMany":
      return Effect.map(
        kv.setMany(input.entries, { timeout, idempotencyKey }),
        ({ revision }): CallOutput => ({ _tag: "SetMany", revision })
      )
    case "modify":
      return requestModify(kv, input, timeout)
    case "txn":
      return requestTxn(kv, input, { timeout, idempotencyKey })
    default:
      return requestPast(kv, input, timeout)
  }
}

/** Chooses a client's next call. */
export const drawInput = (parts: ClientParts, known: ReadonlyMap<string, number>): CallInput => {
  const { history, nextSerial, random, workload } = parts
  if (random.chance(workload.past ?? 0)) {
    const input = drawPast(random, workload.keys, history.latest)
    return input.op === "compact" && workload.mix.set === 0 ? { op: "list", prefix: "k" } : input
  }
  const { modify = 0, txn = 0 } = workload
  if (modify > 0 && random.chance(modify)) return drawModify(random, () => `v${nextSerial()}`)
  if (txn > 0 && random.chance(txn)) {
    return drawTxn(random, workload.keys, history.latest, () => `v${nextSerial()}`)
  }
  const key = `k${random.int(1, workload.keys)}`
  const shared = () => `m/${random.int(1, workload.keys)}`
  const value = () => `v${nextSerial()}`.padEnd(random.int(0, workload.valueLength), ".")
  const kind = drawKind(random, workload.mix)
  switch (kind) {
    case "get":
    case "staleGet":
      return {
        op: "get",
        key: random.chance(0.2) ? shared() : key,
        stale: kind === "staleGet",
        lease: kind === "get" && random.chance(workload.leaseReads)
      }
    case "set":
      return {
        op: "set",
        key: random.chance(0.2) ? shared() : key,
        value: value(),
        ifRevision: random.chance(0.1) ? 0 : null,
        previous: random.chance(0.3)
      }
    case "compareAndSet":
      return { op: "set", key, value: value(), ifRevision: known.get(key) ?? 0, previous: false }
    case "delete": {
      const seen = known.get(key) ?? 0
      const ifRevision = seen > 0 && random.chance(0.5) ? seen : null
      return { op: "delete", key, ifRevision, previous: random.chance((workload.past ?? 0) > 0 ? 0.5 : 0) }
    }
    case "list":
      return { op: "list", prefix: random.chance(0.5) ? "m/" : "k" }
    case "deleteRange": {
      const prefix = shared()
      // A separate random stream, so that later calls do not depend on this one.
      const limits = random.fork(prefix)
      return limits.chance(0.5)
        ? { op: "deleteRange", prefix: "m/", limit: limits.int(1, 3) }
        : { op: "deleteRange", prefix, limit: null }
    }
    case "setMany": {
      const keys = new Set(Array.from({ length: random.int(1, 4) }, shared))
      return { op: "setMany", entries: [...keys].map((name) => [name, value()] as const) }
    }
  }
}

const drawKind = (random: Prng, mix: Workload["mix"]): keyof Workload["mix"] => {
  const kinds = Object.keys(mix) as ReadonlyArray<keyof Workload["mix"]>
  let left = random.next() * kinds.reduce((sum, kind) => sum + mix[kind], 0)
  for (const kind of kinds) {
    left -= mix[kind]
    if (left < 0) return kind
  }
  return "get"
}
