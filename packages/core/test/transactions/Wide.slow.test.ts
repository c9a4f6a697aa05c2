/** I251: transactions of 1,000 keys, under faults and during an upgrade. */
import { DistKv, type Entry, Guard, InvalidRequest, Op, Transaction } from "@distkv/core"
import { isFull, listSeeds } from "@distkv/harness"
import { SimCluster, simulate } from "@distkv/simulator"
import { atLevel, finishUpgrade, setLevel } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Array as Arr, Context, Effect, Layer } from "effect"
import { addOne } from "./Bank.ts"
import { textOf } from "./Steps.ts"

class Store extends Context.Service<Store, DistKv["Service"]>()("Store") {}

const listKeys = (count: number): Array<string> => Arr.makeBy(count, (i) => `k/${i}`)

const keys = listKeys(1000)
const callsPerSeed = isFull ? 30 : 9

const start = (options: object = {}): SimCluster => {
  const cluster = SimCluster.make(options)
  cluster.start()
  return cluster
}

it("under faults, each commit changes all keys once, at one revision", () => {
  let commits = 0
  for (const seed of listSeeds(isFull ? 10 : 1)) {
    let [done, begun] = [0, 0]
    const check = (entries: ReadonlyArray<Entry | null>): void => {
      assert.lengthOf(new Set(entries.map((entry) => entry && `${entry.modRevision} ${textOf(entry)}`)), 1)
      const count = entries[0] ? Number(textOf(entries[0])) : 0
      assert.isTrue(done <= count && count <= begun, `seed ${seed}: ${done} <= ${count} <= ${begun}`)
    }
    const act = Effect.suspend(() => {
      if (begun === callsPerSeed) return Effect.void
      begun++
      return Effect.map(addOne(keys), () => void done++)
    })
    simulate({
      only: seed,
      clientsPerNode: 1,
      tag: Store,
      service: Layer.effect(Store, Effect.service(DistKv)),
      property: () => ({
        client: (kv) => Effect.ensuring(Effect.provideService(act, DistKv, kv), Effect.sleep(1000)),
        verify: (kv) => Effect.map(kv.getMany(keys), ({ entries }) => check(entries))
      })
    })
    commits += done
  }
  assert.isAbove(commits, 2)
}, 3_600_000)

it("more than 128 keys are refused beside a member of 0.7.0, and until the upgrade is finished", () => {
  const cluster = start(atLevel(3))
  const listWrites = (count: number): ReadonlyArray<Effect.Effect<unknown, unknown, DistKv>> => [
    addOne(listKeys(count)),
    DistKv.use((kv) => kv.setMany(listKeys(count).map((key) => [key, "1"]))),
    DistKv.use((kv) => kv.txn({ if: listKeys(count).map(Guard.absent), then: [Op.delete("a")] })),
    DistKv.use((kv) => kv.txn({ else: listKeys(count).map((key) => Op.delete(key)) }))
  ]
  for (const upgraded of [["n1", "n2"], cluster.ids]) {
    setLevel(cluster, 4, upgraded)
    for (const id of upgraded) {
      for (const write of listWrites(128)) cluster.call(id, write)
      for (const write of listWrites(129)) {
        assert.match(String(cluster.call(id, Effect.flip(write))), /more than 128 .* 0\.7\.0 .*upgrade --finish/)
      }
    }
  }
  cluster.call("n1", finishUpgrade)
  cluster.converge()
  for (const id of cluster.ids) for (const write of listWrites(256)) cluster.call(id, write)
  cluster.converge()
})

it("each node names the lease of the last operation, if that is refused", () => {
  const cluster = start()
  const then = keys.map((key, i) => Op.set(key, "", i === 999 ? { lease: 7 } : {}))
  for (const id of cluster.ids) {
    const error: object = cluster.call(id, DistKv.use((kv) => Effect.flip(kv.txn({ then }))))
    assert.include(error, { _tag: "LeaseNotFound", lease: 7 })
  }
})

it.each([[1000, 1], [128, 9]])("a server that reads %i keys at once gets %i calls for 1,000", (limit, expected) => {
  let calls = 0
  const readAll = Transaction.run((tx) => Effect.forEach(keys, tx.get, { concurrency: "unbounded" }))
  const limited = (kv: DistKv["Service"]): DistKv["Service"] => ({
    ...kv,
    getMany: (some, options) => {
      calls++
      return some.length > limit ? Effect.fail(new InvalidRequest({ message: "too many" })) : kv.getMany(some, options)
    }
  })
  start().call("n1", Effect.updateService(readAll, DistKv, limited))
  assert.strictEqual(calls, expected)
})

it.each([[3, 128], [4, 1000]])("at level %i, a ticket adds no operation to %i", (level, count) => {
  const tickets: Array<string> = []
  const disturb = DistKv.use(Effect.fnUntraced(function*(kv) {
    tickets.push(...(yield* kv.list({ prefix: ".distkv/turns/" })).entries.map(({ key }) => key))
    if (tickets.length === 0) yield* Effect.delay(kv.set(keys[count - 1]!, "0"), 100)
  }))
  start(atLevel(level)).call("n1", addOne(listKeys(count), Effect.orDie(disturb)))
  assert.include(tickets[0], `/k/${count - 1}#`)
})
