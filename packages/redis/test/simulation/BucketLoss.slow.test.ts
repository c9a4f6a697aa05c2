/** I311 for Redis: after the loss of a replica and its disk, the successor has all that a reply has shown. */
import { DistKv } from "@distkv/core"
import { backendFor, findNodeCalls } from "@distkv/core/internal"
import { BucketWorld, T } from "@distkv/simulator/internal"
import { Effect } from "effect"
import { assert, it } from "vitest"
import { Runner } from "../../src/execution/Runner.ts"
import { Channels } from "../../src/forwarding/Channels.ts"
import { largestBudget as budget } from "../../src/protocol/MemoryBudget.ts"
import { type RedisReplica, startReplica } from "../../src/RedisReplica.ts"
import { callThroughMailbox } from "./callThroughMailbox.ts"
import { type Plain, SimClient } from "./RedisCluster.ts"

const serveRedis = ({ replicas }: BucketWorld): () => SimClient => {
  const [node] = replicas.all
  const now = (): number => replicas.now
  const log = (level: string, message: string): void => assert.notStrictEqual(level, "error", message)
  const limits = { budget, maxMemory: 2 ** 28, policy: "noeviction" } as const
  const call = callThroughMailbox(new Runner({ ...limits, random: () => 0.5, elapsedMs: now, monotonicMs: now, log }))
  let replica: RedisReplica | undefined
  node!.fork(Effect.scoped(Effect.gen(function*() {
    const kv = yield* DistKv
    const [backend, calls] = [backendFor(kv, Effect.runForkWith(yield* Effect.context())), findNodeCalls(kv)!]
    const no = (): boolean => false
    replica = yield* startReplica({
      ...limits,
      findBackend: () => backend,
      findHistorySpace: () => calls.historySpace,
      findInstantReads: () => calls.instantReads,
      readLevel: () => calls.readLevel(),
      channels: new Channels(),
      run: (name, ...args) => Effect.sync(() => call(name, args) as never),
      wallMs: () => Math.floor(now()),
      pieceBytes: 200,
      leastLogBytes: 4000,
      capacity: { containerBytes: Infinity, heapBytes: Infinity },
      outageTimeoutMs: 30 * T,
      stop: {
        expectsClose: no,
        isStopCertain: no,
        timeoutMs: undefined,
        isEphemeral: true,
        runsCommand: false,
        confirmClose: () => calls.confirmClose!()
      }
    })
    return yield* Effect.never
  })))
  replicas.until("Redis", () => replica !== undefined, 30 * T)
  return () => new SimClient(replica!, node!.host!)
}

// fails-with: commits-before-the-upload
it.each([1, 2, 3, 4])("no counter falls, and no lock is granted twice: seed %i", (seed) => {
  const world = new BucketWorld({ seed, expect: 1, settings: { takeoverAfter: 8 * T } })
  const { bucket, replicas } = world
  const random = replicas.world.random.fork("kills")
  const granted: Array<number> = []
  let seen = 0
  bucket.faults = { ...bucket.faults, delayMs: [5, 200], lostAfter: 0.05, repeated: 0.05, lateMs: T }
  for (let left = 4; left > 0; left--) {
    world.add()
    world.awaitServing(60 * T)
    const [connect, least] = [serveRedis(world), seen]
    const repeat = (request: () => string, check: (reply: Plain) => void): void => {
      const client = connect()
      client.onReply = (reply) => {
        check(reply)
        replicas.world.after(10, () => client.send(request()))
      }
      client.send(request())
    }
    const counts: Array<number> = []
    for (const request of ["INCR count", "GET count"]) repeat(() => request, (reply) => counts.push(Number(reply)))
    let lock = granted.at(-1) ?? 0
    repeat(() => `SET lock${lock} held NX`, (reply) => reply === "+OK" ? granted.push(lock++) : lock++)
    replicas.until("replies", () => counts.length > 5, 60 * T)
    replicas.run(random.between(0, 2 * T))
    world.kill()
    assert.isAtLeast(Math.min(...counts), least)
    seen = Math.max(...counts)
  }
  assert.isAbove(granted.length, 4)
  assert.strictEqual(new Set(granted).size, granted.length)
})
