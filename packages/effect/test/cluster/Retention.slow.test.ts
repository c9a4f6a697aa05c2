import { DistKv } from "@distkv/core"
import { isFull, listSeeds } from "@distkv/harness"
import { simulate } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Array as Arr, Clock, Context, Effect, Layer } from "effect"
import {
  awaitEmpty,
  begin,
  countWrites,
  type Hooks,
  Job,
  judgeHistory,
  keepMs,
  listRuns,
  listStored,
  type Plans,
  runner,
  signal,
  start
} from "./SimRetention.ts"

type Cluster = ReturnType<typeof start>

/** Long enough for a run that has just finished to be deleted. */
const laterMs = keepMs + 10_000

const beginAll = (cluster: Cluster, plans: Plans, ids = Object.keys(plans)): void => {
  for (const id of ids) cluster.call("n1", begin(id, plans))
}

/**
 * Nothing is left in the end, no work was repeated, and nothing was deleted too early. `attempted` also has the jobs
 * whose start failed, since they may have run all the same.
 */
const endsClean = Effect.fnUntraced(function*(plans: Plans, attempted: Plans = plans) {
  yield* awaitEmpty
  for (const [id, steps] of Object.entries(plans)) {
    assert.deepStrictEqual([id, yield* countWrites(id)], [id, steps.filter((step) => step === "work").map(() => 1)])
  }
  yield* judgeHistory(attempted)
})

/** Calls `before` for each txn of retention that deletes a request. */
const beforeDeletes = (before: (node: string) => Effect.Effect<unknown>): Hooks["wrap"] => (kv, node) => ({
  ...kv,
  txn: (txn, options) =>
    txn.then?.some((op) => "deleteRange" in op)
      ? Effect.andThen(before(node), kv.txn(txn, options))
      : kv.txn(txn, options)
})

/** Stores what version 0.2.0 stored: no notes. */
const withoutNotes: Hooks["wrapRunner"] = (kv) => ({
  ...kv,
  txn: (txn, options) =>
    txn.then?.some((op) => "set" in op && op.set.key.startsWith("cluster/run/"))
      ? kv.txn({ ...txn, then: [] as never }, options)
      : kv.txn(txn, options)
})

const family = {
  parent: ["call child", "signal", "call child", "work"],
  child: ["work", "sleep 100"]
}

describe("retention on simulated nodes", () => {
  // fails-with: retention-takes-suspended-for-finished, retention-ignores-age, retention-waits-for-lost-timers
  it("deletes finished runs when they are old, and keeps those that sleep, wait or work", () => {
    const plans = {
      succeeds: ["work", "sleep 100", "work"],
      fails: ["work", "fail"],
      leavesTimer: ["timer 86400000", "work"],
      sleeps: ["work", "sleep 50000", "work"],
      waits: ["work", "signal", "work"],
      works: ["work", "busy 50000", "work"]
    }
    const cluster = start()
    beginAll(cluster, plans)
    cluster.run(keepMs - 2000)
    assert.sameMembers(cluster.call("n1", listRuns), Object.keys(plans))
    cluster.run(12_000)
    assert.sameMembers(cluster.call("n1", listRuns), ["sleeps", "waits", "works"])
    cluster.call("n1", signal("waits"))
    cluster.run(keepMs - 2000)
    assert.sameMembers(cluster.call("n1", listRuns), ["sleeps", "waits", "works"])
    cluster.call("n1", endsClean(plans))
  })

  // fails-with: retention-ignores-relatives, retention-notes-no-parent, retention-never-looks-again
  it("keeps the finished child of a running parent, and the finished parent of a running child", () => {
    const plans = {
      ...family,
      shared: ["work"],
      latecomer: ["sleep 2000", "call shared", "signal", "call shared"],
      spawner: ["work", "spawn detached"],
      detached: ["signal", "work"]
    }
    const cluster = start()
    beginAll(cluster, plans, ["parent", "shared", "latecomer", "spawner"])
    cluster.run(laterMs)
    assert.sameMembers(cluster.call("n1", listRuns), Object.keys(plans))
    for (const id of ["parent", "latecomer", "detached"]) cluster.call("n1", signal(id))
    cluster.call("n1", Effect.andThen(Effect.sleep(15_000), listRuns)).forEach((id) =>
      assert.oneOf(id, ["parent", "latecomer", "detached"])
    )
    cluster.call("n1", endsClean(plans))
  })

  // fails-with: retention-needs-notes
  it("finds the parents of runs that have no notes", () => {
    const plans = { ...family, spawner: ["spawn detached", "signal", "spawn detached"], detached: ["work"] }
    const cluster = start({ wrapRunner: withoutNotes })
    beginAll(cluster, plans, ["parent", "spawner"])
    cluster.run(laterMs)
    assert.notMatch(cluster.call("n1", listStored).join("\n"), /^run\//m)
    assert.sameMembers(cluster.call("n1", listRuns), Object.keys(plans))
    for (const id of ["parent", "spawner"]) cluster.call("n1", signal(id))
    cluster.call("n1", endsClean(plans))
  })

  // fails-with: retention-leaves-late-messages
  it("deletes a message that comes too late, and then runs the same id from its beginning", () => {
    const plans = { job: ["work", "signal", "work"] }
    const cluster = start()
    beginAll(cluster, plans)
    cluster.call("n1", Effect.andThen(signal("job"), endsClean(plans)))
    cluster.call("n1", Effect.andThen(signal("job"), awaitEmpty))
    beginAll(cluster, plans)
    cluster.run(5000)
    assert.deepStrictEqual(cluster.call("n1", countWrites("job")), [2, 1])
  })

  // fails-with: retention-deletes-the-result-first
  it("repeats nothing of a large run that is started again after a crash in the middle of its deletion", () => {
    const plans = { large: Arr.replicate("work", 45) }
    let deletes = 0
    const cluster = start({ wrap: beforeDeletes(() => ++deletes % 2 === 0 ? Effect.never : Effect.void) })
    beginAll(cluster, plans)
    for (const stop of [2, 4]) {
      cluster.until("the second txn", () => deletes === stop, 2 * laterMs)
      cluster.crash("n1")
      cluster.converge()
      beginAll(cluster, plans)
      assert.propertyVal(cluster.call("n1", Effect.flatMap(Job.poll("large"), Effect.fromOption)), "_tag", "Complete")
    }
    cluster.call("n1", endsClean(plans))
  })

  // fails-with: retention-misses-a-new-parent
  it("keeps a run that a new parent calls just before its deletion", () => {
    const cluster = start({
      wrap: beforeDeletes(() => Effect.andThen(Effect.sync(() => deletes++), Effect.sleep(2000)))
    })
    let deletes = 0
    beginAll(cluster, family, ["child"])
    cluster.until("the deletion", () => deletes > 0, laterMs)
    beginAll(cluster, family, ["parent"])
    cluster.run(5000)
    assert.sameMembers(cluster.call("n1", listRuns), ["child", "parent"])
    cluster.call("n1", Effect.andThen(signal("parent"), endsClean(family)))
  })

  // fails-with: retention-runs-everywhere, retention-leaves-cron-runs
  it("deletes old runs of a cron job in one process, and in another one after that is lost", () => {
    const [ticks, sweepers] = [[] as Array<number>, new Set<string>()]
    const wrap: Hooks["wrap"] = (kv, node) => ({
      ...kv,
      list: (options) =>
        Effect.andThen(Effect.sync(() => options?.from === "cluster/done/" && sweepers.add(node)), kv.list(options))
    })
    const cluster = start({ cron: (time) => ticks.push(time), wrap }, 3)
    cluster.run(laterMs)
    assert.strictEqual(sweepers.size, 1)
    cluster.crash([...sweepers][0]!)
    cluster.run(keepMs)
    assert.strictEqual(sweepers.size, 2)
    const stored = cluster.call([...sweepers][1]!, listStored).filter((key) => key.endsWith("/state"))
    assert.isAtLeast(ticks.length, 11)
    assert.isAtMost(stored.length, 8)
    assert.deepStrictEqual(ticks, Arr.dedupe(ticks))
  })

  it("keeps a run with a damaged record, and passes over foreign keys", () => {
    const plans = { damaged: ["work"], whole: ["work"] }
    const cluster = start()
    beginAll(cluster, plans, ["damaged"])
    cluster.run(1000)
    const states = cluster.call("n1", listStored).filter((key) => key.endsWith("/state"))
    const foreign = [states.at(-1)!, "done/x", "done/y/0/z", `done/${"z".repeat(1005)}/0`, "retention/cursor/x"]
    cluster.call("n1", DistKv.use((kv) => kv.setMany(foreign.map((key) => [`cluster/${key}`, "?"]))))
    beginAll(cluster, plans, ["whole"])
    cluster.run(laterMs)
    assert.sameMembers(cluster.call("n1", listRuns), ["damaged"])
    assert.includeMembers(cluster.call("n1", listStored), states)
  })

  type Services = Effect.Services<ReturnType<typeof begin> | typeof listRuns>
  class Jobs extends Context.Service<Jobs, Context.Context<Services>>()("Jobs") {}
  const seeds = listSeeds(2)
  const isWanted = isFull || process.env["DISTKV_SEEDS"] !== undefined

  it.runIf(isWanted).each(seeds)(
    "deletes everything finished and nothing else through random faults (seed %i)",
    (seed) => {
      const accepted: Plans = {}
      const attempted: Plans = {}
      let jobs = 0
      let lastStart: number | undefined
      simulate({
        only: seed,
        tag: Jobs,
        service: Layer.provide(Layer.effect(Jobs, Effect.context<Services>()), runner()),
        clientsPerNode: 1,
        faultMs: 60_000,
        property: () => ({
          client: Effect.fnUntraced(function*(context: Jobs["Service"]) {
            const now = yield* Clock.currentTimeMillis
            // Faults go on while these jobs finish and are deleted.
            if (now > (lastStart ??= now + 20_000)) return yield* Effect.never
            const [id, child] = [`job${++jobs}`, `child${jobs}`]
            const plans = [
              { [id]: ["work", `call ${child}`, "sleep 40000", `call ${child}`, "work"], [child]: ["work"] },
              { [id]: ["work", `spawn ${child}`], [child]: ["work", "sleep 40000", "work", "fail"] },
              { [id]: ["timer 86400000", ...Arr.replicate("work", 22)] }
            ][jobs % 3]!
            Object.assign(attempted, plans)
            // Effect reports a request that could not be saved as a defect.
            const exit = yield* Effect.exit(Effect.provide(begin(id, plans), context))
            if (exit._tag === "Success") Object.assign(accepted, plans)
            yield* Effect.sleep(12_000)
          }),
          verify: (context) => Effect.provide(endsClean(accepted, attempted), context)
        })
      })
      assert.isNotEmpty(accepted)
    }
  )
})
