/** A transaction whose calls are shed. */
import { DistKv, Overloaded, type OverloadReason } from "@distkv/core"
import { tagOf } from "@distkv/simulator/internal/calls"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { calls, Load } from "../simulation/overload/Load.ts"

interface Refusal {
  readonly reason?: OverloadReason
  readonly retryAfterMs: number
}

/** The store refuses the first `count` calls of this name. */
const startRefusing = (
  name: "getMany" | "txn",
  count: number,
  fields: Refusal = { reason: "load", retryAfterMs: 2000 }
) => {
  const load = new Load(1, 1)
  const { cluster, nodes: [id] } = load
  const kv = cluster.call(id!, Effect.service(DistKv))
  const refusal = Effect.fail(new Overloaded({ message: "refused", ...fields }))
  const send = kv[name] as (...args: Array<unknown>) => unknown
  const store = { ...kv, [name]: (...args: Array<unknown>) => count-- > 0 ? refusal : send(...args) }
  const fork = () => cluster.fork(id!, Effect.provideService(calls.transaction(1, 5000), DistKv, store))
  return { cluster, fork, load }
}

// fails-with: shed-calls-fail-a-transaction
it.each(["getMany", "txn"] as const)("a shed %s is repeated, and the transaction commits once", (name) => {
  const { cluster, fork, load } = startRefusing(name, 2)
  const fiber = fork()
  cluster.run(5000)
  assert.deepStrictEqual([tagOf(fiber.pollUnsafe()!), load.readSold()], ["success", 1])
})

it.each(["getMany", "txn"] as const)("if each %s is shed, it gets DeadlineExceeded at its timeout", (name) => {
  const { cluster, fork } = startRefusing(name, Infinity)
  const fiber = fork()
  cluster.run(4990)
  assert.isUndefined(fiber.pollUnsafe())
  cluster.run(20)
  assert.strictEqual(tagOf(fiber.pollUnsafe()!), "DeadlineExceeded")
})

// fails-with: shed-commit-keeps-its-turn
it("a rival commits while a shed commit waits", () => {
  const { cluster, fork, load } = startRefusing("txn", 1)
  const fibers = [fork(), fork()]
  cluster.run(1000)
  assert.strictEqual(load.readSold(), 1)
  cluster.run(4000)
  assert.deepStrictEqual([...fibers.map((one) => tagOf(one.pollUnsafe()!)), load.readSold()], ["success", "success", 2])
})

// fails-with: slow-disk-passes-for-shedding
it.each<Refusal>([{ reason: "limit", retryAfterMs: 100 }, { reason: "disk", retryAfterMs: 2000 }, {
  retryAfterMs: 100
}])(
  "a refusal for another reason reaches the caller at once (%o)",
  (fields) => {
    const { cluster, fork } = startRefusing("txn", 1, fields)
    const fiber = fork()
    cluster.run(500)
    assert.strictEqual(tagOf(fiber.pollUnsafe()!), "Overloaded")
  }
)
