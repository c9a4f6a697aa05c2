/**
 * I54: every process makes progress, however far it is from the leader and however late its answers come.
 * `DISTKV_SEEDS=100 vitest run Progress` tries more seeds.
 */
import { listSeeds } from "@distkv/harness"
import type { SimCluster } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit } from "effect"
import type { EntryChange } from "../../../src/DistKv.ts"
import type { Entry } from "../../../src/domain/Entry.ts"
import { type Kv, lateClient, type Process, startCluster } from "./Processes.ts"

const seeds = listSeeds(1)

const countIn = (entry: Entry | null): number => entry === null ? 0 : Number(Buffer.from(entry.value).toString())
const increment = (entry: Entry | null): readonly [null, EntryChange] => [null, { value: `${countIn(entry) + 1}` }]

/** Measures one call. It must succeed within `limitMs`. */
type Measure = (what: string, limitMs: number, call: Effect.Effect<unknown, unknown>) => Effect.Effect<void>

type Load = (kv: Kv, measure: Measure, isOn: () => boolean) => Effect.Effect<unknown, unknown>

/** Runs the load in every process for `ms`, and until its calls have ended. Returns the number of calls by kind. */
const expectProgress = (cluster: SimCluster, processes: ReadonlyArray<Process>, ms: number, load: Load) => {
  const end = cluster.now + ms
  const counts: Record<string, number> = {}
  const fibers = processes.map(({ kv, name, node }) => {
    const measure: Measure = Effect.fnUntraced(function*(what, limitMs, call) {
      const exit = yield* Effect.exit(Effect.timeout(call, limitMs))
      if (Exit.isSuccess(exit)) counts[what] = (counts[what] ?? 0) + 1
      else {cluster.world.violate(
          "I54",
          `${what} in ${name}, with a limit of ${limitMs} ms: ${Cause.pretty(exit.cause)}`
        )}
    })
    return cluster.fork(node, load(kv, measure, () => cluster.now < end))
  })
  cluster.until("the end of all calls (I54)", () => fibers.every((fiber) => fiber.pollUnsafe()), ms + 120_000)
  assert.deepStrictEqual(fibers.filter((fiber) => Exit.isFailure(fiber.pollUnsafe()!)), [])
  return counts
}

const whileOn = (isOn: () => boolean, step: Effect.Effect<unknown>) => Effect.repeat(step, { while: isOn })

const holdLease = (kv: Kv, ttl: number, ms: number) =>
  Effect.scoped(Effect.flatMap(
    kv.lease({ ttl }),
    ({ lost }) => Effect.raceFirst(Effect.sleep(ms), Effect.andThen(lost, Effect.fail("the lease was lost")))
  ))

describe.each(seeds)("with seed %i", (seed) => {
  it.each([1, 15, 35, 100])("all processes are served if nodes are %i ms apart", (apartMs) => {
    const { atFollower, cluster, embedded } = startCluster(seed, seed % 4 === 0 ? 5 : 3, apartMs)
    const processes = [...embedded, lateClient(cluster, atFollower, 40)]
    // A write of the client: to the leader, to a quorum, and back, with some time for disks.
    const writeMs = 4 * apartMs + 40 + 10
    const limitMs = 200 + (2 * processes.length + 3) * writeMs
    const counts = expectProgress(cluster, processes, limitMs + writeMs, (kv, measure, isOn) =>
      Effect.all([
        whileOn(isOn, measure("modify", limitMs, kv.modify("count", increment, { timeout: 20_000 }))),
        whileOn(isOn, measure("lock", 2 * limitMs, kv.withLock("a", { ttl: 4000 })(Effect.sleep(10)))),
        measure("lease", 3000 + limitMs, holdLease(kv, 2000, 3000))
      ], { concurrency: "unbounded" }))
    cluster.run(4 * writeMs)
    const { entries } = cluster.call(atFollower.node, atFollower.kv.list())
    assert.deepStrictEqual(entries.map(({ key }) => key), ["count"])
    assert.strictEqual(countIn(entries[0]!), counts.modify)
  })

  it("a client whose answers are 1.7 s late keeps its lease and lock, and is served beside a busy process", () => {
    const { atFollower, atLeader, cluster } = startCluster(seed, 3, 1)
    const client = lateClient(cluster, atFollower, 1700)
    const counts = expectProgress(cluster, [atLeader, client], 20_000, (kv, measure, isOn) =>
      Effect.all([
        whileOn(isOn, Effect.delay(measure("modify", 20_000, kv.modify("a", increment, { timeout: 30_000 })), 300)),
        measure("lease", 25_000, holdLease(kv, 6000, 20_000)),
        measure("lock", 40_000, kv.withLock("a", { ttl: 6000 })(Effect.sleep(12_000)))
      ], { concurrency: "unbounded" }))
    assert.include(counts, { lease: 2, lock: 2 })
  })

  it("a node whose leader answers keep-alives 1.7 s late keeps its lease and lock", () => {
    const { atFollower, cluster } = startCluster(seed, 3, 1)
    cluster.network.filter = ({ from, message, to }) => {
      if (message._tag !== "AdminReply") return "deliver"
      cluster.world.root.fork(Effect.delay(Effect.sync(() => cluster.deliver(from, to, message)), 1700))
      return "drop"
    }
    const counts = expectProgress(cluster, [atFollower], 0, (kv, measure) =>
      Effect.all([
        measure("lease", 13_000, holdLease(kv, 6000, 12_000)),
        measure("lock", 13_000, kv.withLock("a", { ttl: 6000 })(Effect.sleep(12_000)))
      ], { concurrency: "unbounded" }))
    assert.deepStrictEqual(counts, { lease: 1, lock: 1 })
  })

  it("the only candidate leads again soon after an outage, and a lease that was given up in it ends", () => {
    const { atFollower: { kv, node }, cluster } = startCluster(seed, 3, 15)
    let terms = 0
    cluster.fork(node, kv.whileLeader("a")(Effect.andThen(Effect.sync(() => terms++), Effect.never)))
    const attach = Effect.flatMap(kv.lease({ ttl: 30_000 }), ({ id }) => kv.set("b", "", { lease: id }))
    cluster.fork(node, Effect.scoped(Effect.andThen(attach, Effect.sleep(5000))))
    cluster.run(2000)
    cluster.partition(...cluster.ids.map((id) => [id]))
    cluster.run(28_000)
    cluster.heal()
    cluster.until("a leader", () => cluster.leaderServes())
    cluster.until("a second term (I54)", () => terms === 2, 3000)
    cluster.run(1500)
    assert.deepStrictEqual(cluster.call(node, kv.getMany(["b"])).entries, [null])
  })
})
