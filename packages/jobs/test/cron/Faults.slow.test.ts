/** A schedule on every node, through kills, partitions, and clocks that are skewed and jump. */
import { DistKv, Op } from "@distkv/core"
import { textOf } from "@distkv/core/internal"
import { isFull, listSeeds } from "@distkv/harness"
import { calmNetwork, commonFaults, faultClasses, makePrng, SimCluster } from "@distkv/simulator"
import { Adversary, drawPlan } from "@distkv/simulator/internal"
import { Clock, Effect, Layer, Random, References, Stream } from "effect"
import { assert, describe, it } from "vitest"
import { CronJob, type CronRun } from "../../src/cron/CronJob.ts"
import { findEventKey } from "../../src/JobWatches.ts"

const pausedKey = "queue/cron%2Ftick/paused"
const faults = new Set([...commonFaults, "close", "rolling", "clockRate", "clockJump", "strobe"])

/** As if the process paused between each read and its txn. */
const delayTxns = (kv: DistKv["Service"]): DistKv["Service"] => ({
  ...kv,
  txn: (txn, options) => Effect.delay(kv.txn(txn, options), 400)
})

const handle = ({ commit, id }: CronRun): Effect.Effect<void> => {
  commit(Op.set(`ran/${id}`, ""))
  return Effect.sleep(id.endsWith("4.000Z") ? 1500 : 0)
}

/** One node has another pattern, as during an update, and one is late. */
const declared = Layer.unwrap(DistKv.use((kv) =>
  Effect.map(kv.status, ({ nodeId }) =>
    CronJob.layer(
      "tick",
      nodeId === "n1" ? "*/2 * * * * *" : "* * * * * *",
      handle,
      { leaseTtl: "3s" }
    ).pipe(Layer.provide(Layer.succeed(DistKv, nodeId === "n3" ? delayTxns(kv) : kv))))
))

const canaryPattern = "*/3 * * * * *"

/** A release that comes and goes on the node's lease, and pauses the schedule for a moment. */
const visit = Effect.scoped(Effect.gen(function*() {
  const schedule = yield* CronJob.start("tick", canaryPattern, handle, { leaseTtl: "3s" })
  yield* Effect.sleep(yield* Random.nextIntBetween(0, 2000))
  yield* Effect.andThen(schedule.runNow, schedule.pause)
  yield* Effect.andThen(Effect.sleep(700), schedule.resume)
}))

const makeApp = (hasVisits: () => boolean) =>
  Effect.when(Effect.ignore(visit), Effect.sync(hasVisits)).pipe(
    Effect.delay(4000),
    Effect.forever,
    Effect.forkScoped,
    Layer.effectDiscard,
    Layer.merge(declared),
    Layer.provide(Layer.succeed(References.MinimumLogLevel, "None"))
  )

/** Each node has one declaration left, and the newest of them holds. */
const judgeDeclarations = Effect.gen(function*() {
  const { entries } = yield* DistKv.use((kv) => kv.list({ from: "cron/tick", to: "cron/tick/declared0" }))
  const [record, ...living] = entries.map(({ createRevision, value }) => ({
    birth: Number(JSON.parse(textOf(value)).order ?? createRevision),
    pattern: /"pattern":"(.*?)"/.exec(textOf(value))?.[1]
  }))
  assert.sameMembers(living.map(({ pattern }) => pattern), ["*/2 * * * * *", "* * * * * *", "* * * * * *"])
  assert.strictEqual(record?.pattern, living.toSorted((a, b) => b.birth - a.birth)[0]?.pattern)
})

/** Reads the whole history, and returns the number of commits. */
const judgeHistory = Effect.gen(function*() {
  const kv = yield* DistKv
  const { revision } = yield* kv.list({ limit: 1 })
  const [added, unfinished] = [new Set<string>(), new Set<string>()]
  let commits = 0
  let isPaused = false
  const judge = (key: string, version: number) => {
    const id = key.split("/").at(-1)!
    if (key.includes("/element/") && version === 1) {
      assert.isFalse(added.has(id), `the instant ${id} has added a second job`)
      assert.isEmpty([...unfinished], `${id} was added although a job was neither committed nor failed`)
      assert.isFalse(isPaused, `${id} was added during a pause`)
      for (const set of [added, unfinished]) set.add(id)
    }
    if (key.startsWith("ran/")) commits++
    if (/^ran\/|\/failed\//.test(key)) assert.isTrue(unfinished.delete(id), `${id} has ended twice`)
  }
  yield* Stream.runForEachWhile(kv.watch({ all: true }, { sinceRevision: 1 }), (message) =>
    Effect.sync(() => {
      if (message._tag !== "Changes") return true
      for (const event of message.events) if (event._tag === "Put") judge(event.entry.key, event.entry.version)
      for (const event of message.events) if (findEventKey(event) === pausedKey) isPaused = event._tag === "Put"
      return message.revision < revision
    }))
  return commits
})

describe("a schedule under random faults", () => {
  // fails-with: cron-adds-unguarded, cron-adds-during-a-pause, cron-outlives-its-close
  it("adds one job at most for an instant, none in a pause, and goes on as declared", { timeout: 1_800_000 }, () => {
    for (const seed of listSeeds(isFull ? 40 : 3)) {
      const plan = drawPlan(seed, { nodes: 3, faultMs: 20_000, off: faultClasses.filter((one) => !faults.has(one)) })
      const random = makePrng(seed)
      let hasVisits = true
      const cluster = SimCluster.make({
        seed,
        app: makeApp(() => hasVisits),
        fuzz: plan.fuzz,
        clocks: () => ({ wallOffsetMs: seed % 2 * random.between(-3000, 3000) }),
        settings: { electionTimeout: plan.electionTimeoutMs, heartbeat: plan.electionTimeoutMs / 5 }
      })
      cluster.start()
      const readClocks = () => Math.max(...cluster.ids.map((id) => cluster.call(id, Clock.currentTimeMillis)))
      const declaredAt = readClocks()
      const adversary = new Adversary(cluster, plan, { onStart: () => {}, burst: () => {} })
      adversary.begin()
      cluster.run(plan.faultMs)
      adversary.end()
      hasVisits = false
      Object.assign(cluster.network.faults, calmNetwork())
      cluster.mend()
      const allServe = () => cluster.ids.every((id) => cluster.node(id).services !== null)
      cluster.until("a leader, and all nodes", () => cluster.leaderServes() && allServe(), 60_000)
      cluster.run(20_000)
      cluster.call("n1", judgeDeclarations)
      cluster.call("n1", DistKv.use((kv) => kv.txn({ then: [Op.delete(pausedKey)] })))
      // If all clocks have jumped back to before the declaration, no instant is open until one has caught up.
      cluster.run(Math.max(0, declaredAt - readClocks()))
      const before = cluster.call("n1", judgeHistory)
      for (let waited = 0; cluster.call("n1", judgeHistory) < before + 3; waited += 5) {
        // A clock that has jumped back by less than ten minutes must catch up first.
        assert.isBelow(waited, 700, `with seed ${seed}, the schedule has stopped`)
        cluster.run(5000)
      }
    }
  })
})
