/** The Redis protocol of one simulated node: the production replica and engine, without a listener and a thread. */
import { DistKv, type Shutdown } from "@distkv/core"
import { findNodeCalls, followUnshed } from "@distkv/core/internal"
import {
  type CallRunner,
  Channels,
  largestBudget as budget,
  largestDefaultBytes,
  type RedisReplica,
  Runner,
  startReplica
} from "@distkv/redis/internal/testing"
import type { ServiceProcess } from "@distkv/simulator/internal/explore"
import { Effect, Exit, Scope } from "effect"
import { connectSocket } from "./ProgramSocket.ts"
import { hasDueJobs, listExpiries } from "./Queries.ts"
import type { ConnectToRedis } from "./RedisOption.ts"

/** Those of a server with the default options, and without a memory limit. */
const defaults = {
  budget,
  capacity: { containerBytes: Infinity, heapBytes: Infinity },
  maxMemory: undefined,
  outageTimeoutMs: 30_000,
  pieceBytes: 512 * 1024,
  leastLogBytes: 8192 * 1024
}

/** The replica closes after its program, so it need not wait for the programs of other nodes. */
const stop = {
  expectsClose: () => false,
  confirmClose: () => {},
  isStopCertain: () => false,
  timeoutMs: undefined,
  isEphemeral: false,
  runsCommand: false
}

/** A simulated lane loses what is on its way when its node ends, while SSH would still deliver it. */
const flushMs = 2

/** Commands take no simulated time. */
const makeRunner = ({ host, parts: { journal } }: ServiceProcess): CallRunner => {
  let readings = 0
  const runner = new Runner({
    budget,
    maxMemory: largestDefaultBytes,
    policy: "noeviction",
    random: host.random.fork("redis").next,
    elapsedMs: () => host.monotonicMs,
    // This clock advances by being read, so an endless script ends, and at the same point on any machine.
    monotonicMs: () => readings++,
    log: (level, message) => {
      if (level === "warning" || level === "error") journal.warn(host.label, `redis ${message}`, message)
    }
  })
  return (name, ...args) => Effect.suspend(() => Effect.as(Effect.yieldNow, Reflect.apply(runner[name], runner, args)))
}

const startOnNode = Effect.fnUntraced(function*(
  owner: ServiceProcess
): Effect.fn.Return<RedisReplica, Shutdown, DistKv | Scope.Scope> {
  const { host } = owner
  const kv = yield* DistKv
  const channels = new Channels()
  const replica = yield* startReplica({
    ...defaults,
    stop,
    channels,
    run: makeRunner(owner),
    findBackend: followUnshed(kv, Effect.runForkWith(yield* Effect.context())),
    findHistorySpace: () => findNodeCalls(kv)?.historySpace,
    findInstantReads: () => findNodeCalls(kv)?.instantReads,
    readLevel: () => findNodeCalls(kv)?.readLevel() ?? 0,
    wallMs: () => host.clock.currentTimeMillisUnsafe()
  })
  owner.parts.openLanes().add({ id: host.label, host, takeLane: channels.takeLane })
  return replica
})

/** The replica belongs to the node. So it continues while the program is blocked, and ends with a crash. */
export const serveRedis = (owner: ServiceProcess): Promise<ConnectToRedis> =>
  new Promise((resolve, reject) => {
    const scope = Scope.makeUnsafe()
    const disconnects: Array<() => void> = []
    const close = Effect.suspend(() => {
      for (const disconnect of disconnects) disconnect()
      return Effect.andThen(Scope.close(scope, Exit.void), Effect.sleep(flushMs))
    })
    const onStarted = (replica: RedisReplica): void => {
      owner.server = { close, hasDueJobs: hasDueJobs(replica), listExpiries: listExpiries(replica) }
      resolve((socket) => void disconnects.push(connectSocket(owner, replica, socket)))
    }
    const start = Effect.map(Effect.exit(Scope.provide(startOnNode(owner), scope)), (exit) =>
      owner.runTask(() => {
        owner.parts.loop.hasRun = true
        if (Exit.isSuccess(exit)) onStarted(exit.value)
        else reject(new Error(`the Redis protocol has not started: ${String(exit.cause)}`))
      }))
    owner.host.after(0, () => owner.node.fork(start))
  })
