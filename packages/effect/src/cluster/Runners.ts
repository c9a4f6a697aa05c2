/** Effect's `RunnerStorage`, and the fence that ties replies to its locks. */
import { DistKv, Guard } from "@distkv/core"
import { monotonicMs } from "@distkv/core/internal"
import { Cause, Clock, Effect, Stream } from "effect"
import * as RunnerStorage from "effect/cluster/RunnerStorage"
import { storageCall } from "./Failures.ts"
import { type ClusterOptions, layoutFor, timesFor } from "./Options.ts"
import { decodeRunner, makeRegistration, type Registration, type RunnerStore, updateRunner } from "./Registration.ts"
import { makeShardLocks, type ShardLocks } from "./ShardLocks.ts"

export interface Fence {
  /** A guard that holds while this process owns the shard, or without one, some shard. Null if it does not. */
  readonly guard: (shard: string | undefined) => Guard | null
  /** A guard may have failed, so the next `refresh` has to ask the store. */
  readonly doubt: () => void
  /** True until the locks may have expired. By then, Effect has stopped the entities. */
  readonly isAlive: () => boolean
  /** True if the runner is stopping, and the store does not answer. */
  readonly isCutOff: () => boolean
}

interface LocalRunner extends Registration, ShardLocks {
  /** When the last successful `refresh` began, on the monotonic clock. */
  refreshedAt: number
  isInDoubt: boolean
  /** The store did not answer when the runner began to stop. Its leases will expire, so nothing waits for it now. */
  isCutOff: boolean
}

/** Effect waits up to 25 s for entities and shards when it stops. With these, a stop stays below 30 s. */
const stopMs = { unregister: 2500, refresh: 500, releaseAll: 1000 }

const fenceOf = ({ keys, ttl }: RunnerStore, runners: ReadonlyMap<string, LocalRunner>, now: () => number): Fence => ({
  guard: (wanted) => {
    for (const runner of runners.values()) {
      const lease = runner.locks()
      const shard = wanted ?? lease?.held.keys().next().value
      if (shard === undefined) continue
      const revision = lease?.held.get(shard)
      if (revision !== undefined) return Guard.modRevision(keys.lock(shard), "=", revision)
    }
    return null
  },
  doubt: () => {
    for (const runner of runners.values()) runner.isInDoubt = true
  },
  isAlive: () => [...runners.values()].some(({ isCutOff, refreshedAt }) => !isCutOff && now() - refreshedAt < ttl),
  isCutOff: () => [...runners.values()].some(({ isCutOff, refreshedAt }) => isCutOff && now() - refreshedAt < ttl)
})

const listRunners = Effect.fnUntraced(function*({ keys, kv, timeout }: RunnerStore) {
  const entries = yield* Stream.runCollect(kv.entries({ prefix: keys.runners, timeout }))
  const records = yield* Effect.forEach(entries, decodeRunner)
  return records.flatMap((record) => record === null ? [] : [[record.runner, record.healthy] as const])
})

const makeCall = ({ timeout }: RunnerStore) => <A, E>(effect: Effect.Effect<A, E>, limitMs = Infinity) => {
  const duration = Math.min(timeout, limitMs)
  const orElse = () => Effect.fail(new Cause.TimeoutError(`the store did not answer within ${duration} ms`))
  return storageCall(Effect.timeoutOrElse(effect, { duration, orElse }))
}

/** `isFenced`: replies are saved with the fence. */
export const makeRunners = Effect.fnUntraced(function*(options: ClusterOptions, isFenced: boolean) {
  const store: RunnerStore = { kv: yield* DistKv, keys: yield* layoutFor(options), ...yield* timesFor(options) }
  const scope = yield* Effect.scope
  const clock = yield* Clock.Clock
  const now = () => monotonicMs(clock)
  const runners = new Map<string, LocalRunner>()

  const at = (address: string): LocalRunner => {
    const known = runners.get(address)
    if (known !== undefined) return known
    const registration = makeRegistration(store, address)
    const runner = {
      ...registration,
      ...makeShardLocks(store, address, registration, scope),
      refreshedAt: -Infinity,
      isInDoubt: false,
      isCutOff: false
    }
    runners.set(address, runner)
    return runner
  }

  const call = makeCall(store)

  /**
   * Effect refreshes a single shard before each final reply. The fence checks that lock anyway, so the answer may come
   * from memory. But only for half an interval: a runner with one shard keeps its leases alive by the same call.
   */
  const refresh = Effect.fnUntraced(function*(address: string, shards: ReadonlyArray<string>) {
    const runner = at(address)
    const sentAt = now()
    const isRecent = sentAt - runner.refreshedAt < (runner.isCutOff ? store.ttl : store.timeout / 2)
    if (isFenced && shards.length === 1 && !runner.isInDoubt && isRecent) {
      return shards.filter((shard) => runner.locks()?.held.has(shard))
    }
    const held = yield* call(runner.refresh(shards), runner.isCutOff && isRecent ? stopMs.refresh : Infinity)
    runner.refreshedAt = sentAt
    runner.isInDoubt = runner.isCutOff = false
    return held
  })

  const storage = RunnerStorage.makeEncoded({
    getRunners: call(listRunners(store)),
    // Effect logs this failure at the debug level only, and the runner would be idle without a visible reason.
    register: (address, runner, healthy) =>
      Effect.tapError(
        call(at(address).register(runner, healthy)),
        ({ cause }) => Effect.logWarning(`Could not register the runner ${address}: ${String(cause)}`)
      ),
    unregister: (address) =>
      Effect.tapError(call(at(address).unregister, stopMs.unregister), ({ cause }) => {
        at(address).isCutOff = true
        return Effect.logWarning(`Could not unregister the runner ${address}, so it has to expire: ${String(cause)}`)
      }),
    setRunnerHealth: (address, healthy) =>
      call(Effect.asVoid(updateRunner(store, address, (record) => ({ ...record, healthy })))),
    acquire: (address, shards) => call(at(address).acquire(shards)),
    refresh,
    release: (address, shard) =>
      Effect.suspend(() => at(address).isCutOff ? at(address).abandon(shard) : call(at(address).release(shard))),
    releaseAll: (address) =>
      Effect.suspend(() => call(at(address).releaseAll, at(address).isCutOff ? stopMs.releaseAll : Infinity))
  })
  return { storage, fence: fenceOf(store, runners, now) }
})
