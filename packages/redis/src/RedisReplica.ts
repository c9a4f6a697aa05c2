/** Redis on one node, without its listener and its thread. So the simulator runs the same code. */
import { DistKv, type Shutdown } from "@distkv/core"
import type { HistorySpace, RedisCounters, RedisFinding, RedisStatus } from "@distkv/core/internal"
import { Clock, Effect, FiberSet, Random, type Scope } from "effect"
import { DrainingPeers, type StopOptions } from "./connections/DrainingPeers.ts"
import { Forwarder } from "./connections/Forwarder.ts"
import type { CallRunner } from "./execution/CallRunner.ts"
import type { Channels } from "./forwarding/Channels.ts"
import type { RedisDetails } from "./inspection/Report.ts"
import type { MemoryBudget } from "./protocol/MemoryBudget.ts"
import { Claims } from "./replication/Claims.ts"
import { DiskRoom } from "./replication/DiskRoom.ts"
import { ForeignKeys } from "./replication/ForeignKeys.ts"
import { HealthReports } from "./replication/HealthReports.ts"
import { makeCheck } from "./replication/makeCheck.ts"
import { MaxMemory, type MemoryOptions } from "./replication/MaxMemory.ts"
import { OwnerReports } from "./replication/OwnerReports.ts"
import type { JournalSizes, Parts } from "./replication/Parts.ts"
import { RedisClock } from "./replication/RedisClock.ts"
import { Replayer } from "./replication/Replayer.ts"
import { Succession } from "./replication/Succession.ts"
import type { EngineStats } from "./state/EngineOptions.ts"

export interface ReplicaOptions
  extends JournalSizes, MemoryOptions, Pick<Parts, "findBackend" | "findInstantReads" | "readLevel">
{
  readonly channels: Channels
  readonly run: CallRunner
  /** That of the node which runs now. Undefined while the service is not a node's own. */
  readonly findHistorySpace: () => HistorySpace | undefined
  readonly stop: StopOptions
  readonly outageTimeoutMs: number
  /** Default: that of the store. */
  readonly closeSubscribers?: boolean | undefined
  readonly budget: MemoryBudget
  /** The wall clock in whole milliseconds. It is not Effect's, because `advanceTime` must not move Redis' time. */
  readonly wallMs: () => number
}

export interface RedisReplica extends Pick<Forwarder, "accept" | "countWorkers"> {
  /** The first part of the close, during which clients are still served. See `DrainingPeers`. */
  readonly awaitOthers: Effect.Effect<void>
  readonly readStatus: () => Omit<RedisStatus, "url">
  /** What the owner knows beyond the status. Null if there is no owner, or if it does not answer. */
  readonly readDetails: Effect.Effect<RedisDetails | null>
}

/** When the node closes, its clients get this long for their answers, and the owner for its batch and its hand-over. */
const drainMs = 2000
const resignMs = 8000

const describeRefusal = (findings: ReadonlyArray<RedisFinding>): string | undefined =>
  findings.find(({ severity }) => severity === "critical")?.title

const selectCounters = (stats: EngineStats | null): RedisCounters => {
  const { evictedKeys = 0, hits = 0, misses = 0, refusedWrites = 0, slowCommands = 0 } = stats ?? {}
  return { hits, misses, evictedKeys, refusedWrites, slowCommands }
}

/** Closing the scope answers the requests that have arrived, and hands the key space over. The node must outlive it. */
export const startReplica = Effect.fnUntraced(function*(
  options: ReplicaOptions
): Effect.fn.Return<RedisReplica, Shutdown, DistKv | Scope.Scope> {
  const kv = yield* DistKv
  const clock = yield* Clock.Clock
  const now = (): number => Number(clock.monotonicTimeNanosUnsafe()) / 1e6
  const forkNow = yield* FiberSet.makeRuntime<never, void, never>()
  const fork = (effect: Effect.Effect<void>): void => void forkNow(Effect.andThen(Effect.yieldNow, effect))
  const { nodeId } = yield* kv.status
  options.channels.addLoopback(nodeId)
  const { budget, closeSubscribers, outageTimeoutMs } = options
  const host = { fork, now, outageTimeoutMs, budget, closeSubscribers }
  const readTermUnder = (leader: string): number | undefined => options.findInstantReads()?.readTermUnder(leader)
  const forwarder = new Forwarder(options.channels, yield* Random.nextIntBetween(1, 2 ** 52), host, readTermUnder)
  const peers = new DrainingPeers(options.channels, options.stop, now)
  const maxMemory = new MaxMemory(options)
  const replayer = new Replayer(kv, options.run, maxMemory)
  const describeReplica = () => ({ isLoading: replayer.isLoading, defaultMaxMemory: maxMemory.ownDefault })
  const redisClock = new RedisClock({ ...options, now, describeReplica })
  const room = new DiskRoom(kv, options.findHistorySpace, now)
  const isAvailable = (): boolean => succession.isAvailable && !options.stop.expectsClose()
  const health = new HealthReports({ ...options, kv, fork, now, isAvailable })
  const common = { ...options, claims: new Claims(options.channels), health }
  const parts = { ...common, kv, nodeId, now, replayer, clock: redisClock, room, maxMemory }
  const succession: Succession = new Succession(parts, forwarder, fork)
  const foreignKeys = new ForeignKeys(kv, now)
  const [readTime, readOwner] = [() => redisClock.read(), () => forwarder.owner]
  const reports = new OwnerReports({ ...options, nodeId, fork, now, readTime, readOwner })

  const check = makeCheck({ ...parts, foreignKeys, fork, forwarder, peers, reports, succession })
  for (const loop of [forwarder.sendPackets, succession.followLog, succession.findOwners, Effect.forever(check)]) {
    yield* Effect.forkScoped(loop)
  }
  const awaitOthers = yield* Effect.cached(Effect.catchTag(peers.awaitOthers(kv.status), "Shutdown", () => Effect.void))
  yield* Effect.addFinalizer(Effect.fnUntraced(function*() {
    yield* awaitOthers
    yield* forwarder.drain(drainMs)
    yield* Effect.timeoutOption(Effect.interruptible(succession.close), resignMs)
  }))

  return {
    accept: (socket) => forwarder.accept(socket),
    countWorkers: () => forwarder.countWorkers(),
    awaitOthers,
    readDetails: reports.readDetails,
    readStatus: () => ({
      owner: forwarder.owner,
      problem: succession.problem?.reason ?? describeRefusal(reports.findings) ?? foreignKeys.problem,
      connections: forwarder.size,
      commands: forwarder.answered,
      unknownCommands: [...replayer.stats?.unknownCommands ?? []],
      keys: replayer.stats?.keys ?? null,
      usedMemory: replayer.stats?.usedMemory ?? null,
      maxMemory: maxMemory.limit,
      findings: reports.findings,
      counters: selectCounters(replayer.stats)
    })
  }
})
