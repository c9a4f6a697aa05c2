/** Transactions of 1,000 keys, also under faults. */
import { DistKv, type Entry, InvalidRequest, Op, Transaction } from "@distkv/core"
import { isFull, listSeeds } from "@distkv/harness"
import { SimCluster, simulate } from "@distkv/simulator"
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

it.each([128, 1000])("a ticket adds no operation to %i", (count) => {
  const tickets: Array<string> = []
  const disturb = DistKv.use(Effect.fnUntraced(function*(kv) {
    tickets.push(...(yield* kv.list({ prefix: ".distkv/turns/" })).entries.map(({ key }) => key))
    if (tickets.length === 0) yield* Effect.delay(kv.set(keys[count - 1]!, "0"), 100)
  }))
  start().call("n1", addOne(listKeys(count), Effect.orDie(Transaction.outside(disturb))))
  assert.include(tickets[0], `/k/${count - 1}#`)
})
