import { Guard } from "@distkv/core"
import { listSeeds } from "@distkv/harness"
import { SimCluster, simulate } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { deepStrictEqual } from "@effect/vitest/utils"
import { Array as Arr, Context, Effect, Layer, Option, Schedule } from "effect"
import { WorkflowEngine } from "effect/workflow/WorkflowEngine"
import { type Hooks, isCancelled, runner, Trip, writesOf } from "./SimRunners.ts"

const start = (hooks: Hooks = {}) => {
  const events: Array<{ readonly what: string; readonly node: string; readonly at: number }> = []
  const ran = (what: string, node: string): void => void events.push({ what, node, at: cluster.now })
  const settings = { electionTimeout: 500, heartbeat: 100 }
  const cluster = SimCluster.make({ app: runner({ ...hooks, ran }), settings })
  cluster.start()
  cluster.run(3000)
  return { cluster, runsOf: (name: string) => events.filter(({ what }) => what.startsWith(name)) }
}

/** Waits for the end of a trip without sending it again, and checks that each of its writes took effect once. */
const completes = Effect.fnUntraced(
  function*(id: string, writes: ReadonlyArray<number> = [1, 1, Number(isCancelled(id))]) {
    const result = yield* Trip.poll(id).pipe(
      Effect.map(Option.getOrUndefined),
      Effect.repeat({ until: (result) => result?._tag === "Complete", schedule: Schedule.spaced(500) })
    )
    assert(result?._tag === "Complete")
    deepStrictEqual([id, result.exit._tag, yield* writesOf(id)], [id, writes[2] === 1 ? "Failure" : "Success", writes])
  }
)

/** `Trip.execute` would hash its id in a promise, which never settles in a simulation. */
const begin = (id: string, sleepMs: number, workMs = 0) =>
  WorkflowEngine.use((engine) =>
    engine.execute(Trip, { executionId: id, payload: { id, sleepMs, workMs }, discard: true })
  )

type Services = Effect.Services<ReturnType<typeof completes>>

class Trips extends Context.Service<Trips, Context.Context<Services>>()("Trips") {}

describe("three runners on simulated nodes", () => {
  it("go on when one is cut off: the singleton never runs twice, and no activity or cron job is repeated", () => {
    const { cluster, runsOf } = start()
    const ids = Arr.makeBy(12, String)
    for (const id of ids) cluster.call("n1", begin(id, 3000))
    cluster.run(1000)
    const cut = runsOf("singleton").at(-1)!.node
    assert.include(runsOf("book").map(({ node }) => node), cut)
    cluster.isolate(cut)
    for (const id of ids) cluster.call(cut === "n1" ? "n2" : "n1", completes(id))
    assert.notStrictEqual(runsOf("singleton").at(-1)!.node, cut)
    cluster.heal()
    cluster.run(20_000)
    const singleton = runsOf("singleton").map(({ what }) => what)
    deepStrictEqual(singleton, singleton.map((_, i) => i % 2 === 0 ? "singleton starts" : "singleton stops"))
    assert.include(runsOf("singleton").at(-1), { what: "singleton starts", node: cut })
    deepStrictEqual(["book", "check", "cancel"].map((name) => runsOf(name).length), [12, 12, 6])
    const cron = runsOf("cron").map(({ what }) => what)
    assert.isAbove(cron.length, 1)
    deepStrictEqual(cron, Arr.dedupe(cron))
  })

  it("do not compensate a workflow that is cut off by a failed commit or by the loss of its shard", () => {
    const failing = [Guard.present("absent")]
    const { cluster, runsOf } = start({ guards: (name) => name === "check" ? failing.splice(0) : [] })
    cluster.call("n1", begin("0", 100))
    cluster.call("n1", completes("0"))
    assert.isAbove(runsOf("check").length, 1)
    cluster.call("n1", begin("2", 100, 5000))
    cluster.run(1000)
    cluster.isolate(runsOf("book")[1]!.node)
    cluster.run(3000)
    cluster.converge()
    cluster.call("n1", completes("2"))
    assert.isEmpty(runsOf("compensation"))
  })

  it("compensate a workflow that is interrupted on purpose, asleep or at work", () => {
    const { cluster } = start()
    const [asleep, atWork] = cluster.call("n1", Effect.all([begin("0", 600_000), begin("2", 0, 5000)]))
    cluster.run(2000)
    cluster.call("n2", Trip.interrupt(asleep))
    cluster.call("n2", WorkflowEngine.use((engine) => engine.interruptUnsafe(Trip, atWork)))
    cluster.call("n3", completes("0", [1, 0, 1]))
    cluster.call("n3", completes("2", [1, 0, 1]))
    assert.isBelow(cluster.now, 60_000)
  })

  it("wake a workflow when its short or long sleep ends, not at the next poll", () => {
    const { cluster, runsOf } = start()
    for (const [i, sleepMs] of [2000, 67_000].entries()) {
      const due = cluster.now + sleepMs
      cluster.call("n1", begin(String(i), sleepMs))
      cluster.until("the end of the sleep", () => runsOf("check").length > i, 2 * sleepMs)
      assert.closeTo(runsOf("check")[i]!.at, due + 500, 500)
    }
  })

  it("complete a workflow if all of them lose power after any of its commits", () => {
    const crashesAfter = (last: number): boolean => {
      let left = Infinity
      const { cluster } = start({ committed: Effect.suspend(() => --left <= 0 ? Effect.never : Effect.void) })
      left = last
      const trip = cluster.fork("n1", Effect.andThen(begin("1", 200), completes("1")))
      cluster.until("the commit or the end", () => left <= 0 || trip.pollUnsafe() !== undefined)
      if (left > 0) return false
      for (const id of cluster.ids) cluster.crash(id)
      left = Infinity
      cluster.converge()
      cluster.call("n2", completes("1"))
      return true
    }
    let commits = 0
    while (crashesAfter(commits + 1)) commits++
    assert.isAtLeast(commits, 14)
  })

  const seeds = listSeeds(2)

  it.each(seeds)("complete every workflow, with each write once, through random faults (seed %i)", (seed) => {
    let completed = 0
    simulate({
      only: seed,
      tag: Trips,
      service: Layer.provide(Layer.effect(Trips, Effect.context<Services>()), runner()),
      clientsPerNode: 1,
      property: () => {
        const accepted: Array<string> = []
        let trips = 0
        return {
          client: Effect.fnUntraced(function*(context: Trips["Service"]) {
            const id = String(trips++)
            // Effect reports a request that could not be saved as a defect.
            const exit = yield* Effect.exit(Effect.provide(begin(id, 500, 1000), context))
            if (exit._tag === "Success") accepted.push(id)
            yield* Effect.sleep(1500)
          }),
          verify: (context) =>
            Effect.forEach(accepted, (id) => Effect.map(Effect.provide(completes(id), context), () => completed++))
        }
      }
    })
    assert.isAbove(completed, 0)
  })
})
