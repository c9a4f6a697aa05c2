/** Producers and workers under kills, partitions and wrong clocks. `DISTKV_SEEDS` runs more seeds. */
import { isFull, listSeeds } from "@distkv/harness"
import { makePrng } from "@distkv/simulator"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { checkClaims } from "./ClaimRules.ts"
import { Shop } from "./Shop.ts"

const maxRunning = 5

/** With `isControlled`, the callers use pauses, priorities and `maxRunning`. */
const runStorm = (seed: number, isControlled: boolean) => {
  const { chance, int, pick } = makePrng(seed)
  const shop = new Shop({ attempts: 100, backoff: 50 }, {
    seed,
    fuzz: seed % 2 === 0 ? { preemptEvery: int(20, 200) } : undefined,
    clocks: () => ({ wallOffsetMs: int(-3000, 3000), rate: int(98, 102) / 100 })
  })
  const { cluster } = shop
  const acknowledged: Array<number> = []
  const cancelled: Array<number> = []
  let serial = 0
  const produce = shop.use(Effect.fnUntraced(function*(queue, kv) {
    const data = serial++
    if (chance(0.2)) yield* kv.txn({ then: yield* queue.ops(data) })
    else {
      const { id } = yield* queue.add(data, { delay: pick([0, 0, 700]), priority: isControlled ? int(1, 5) : 3 })
      if (chance(0.1) && (yield* queue.cancel(id))) return cancelled.push(data)
    }
    return acknowledged.push(data)
  }))
  const handle = () => Effect.delay(chance(0.15) ? Effect.fail("no") : Effect.void, chance(0.03) ? 3000 : int(0, 200))
  const start = (id: string) => shop.work(id, handle, { concurrency: int(1, 8), ...isControlled && { maxRunning } })
  const workers = new Map(cluster.ids.map((id) => [id, start(id)]))
  for (let round = 0; round < 10; round++) {
    for (let n = int(5, 40); n > 0; n--) cluster.fork(pick(cluster.ids), Effect.delay(produce, int(0, 300)))
    if (isControlled) cluster.fork(pick(cluster.ids), shop.use((queue) => round % 3 === 0 ? queue.pause : queue.resume))
    cluster.run(int(50, 400))
    const victim = (chance(0.4) ? cluster.leader() : null) ?? pick(cluster.ids)
    const fault = pick(["kill", "kill", "isolate", "isolate", "close"])
    if (fault === "kill") shop.kill(victim)
    if (fault === "close") cluster.together(() => workers.get(victim)!.interruptUnsafe())
    if (fault === "isolate") cluster.isolate(victim)
    else workers.set(victim, start(victim))
    cluster.run(pick([200, 1000, 3500]))
    cluster.heal()
  }
  cluster.run(6000)
  shop.call((queue) => queue.resume)
  return { shop, acknowledged, cancelled }
}

const storms = listSeeds(isFull ? 100 : 2).flatMap((seed) => [[seed, false], [seed, true]] as const)

// fails-with: claim-ignores-pause, claim-ignores-priority, claim-exceeds-max-running
it.each(storms)("seed %i: no job is lost, and each commits once (controlled: %s)", (seed, isControlled) => {
  const { acknowledged, cancelled, shop } = runStorm(seed, isControlled)
  shop.drain()
  // A job that four faults in a row have hit is kept as failed.
  for (const { cause, id } of shop.call((queue) => queue.failed()).jobs) {
    assert.include(cause, "while it ran alone")
    shop.call((queue) => queue.retry(id))
  }
  const done = new Set(shop.drain())
  assert.isAbove(acknowledged.length, 50)
  assert.deepStrictEqual(acknowledged.filter((data) => !done.has(data)), [], "I120: no job is lost")
  assert.deepStrictEqual(cancelled.filter((data) => done.has(data)), [], "I121: no cancelled job commits")
  const doubles = shop.runs.filter((run) => shop.findNeighbours(run).some(({ data }) => data === run.data))
  assert.deepStrictEqual(doubles, [], "I122: one handler at a time")
  assert.deepStrictEqual(shop.list("queue/"), [], "I123: no key is left")
  if (isControlled) assert.notInclude(Object.values(checkClaims(shop.cluster, maxRunning)), 0, "each rule was tried")
})
