/** `simulate` as users meet it. The test is in this package because the simulator does not depend on jobs. */
import { DistKv } from "@distkv/core"
import { faultClasses, simulate, type SimulateOptions } from "@distkv/simulator"
import { Clock, Context, Effect, Layer, Schema, type Scope } from "effect"
import { assert, it } from "vitest"
import { JobQueue } from "../../src/index.ts"

type Act = Effect.Effect<unknown, unknown>
type Make = Effect.Effect<Act, unknown, DistKv | Scope.Scope>

class Shop extends Context.Service<Shop, { readonly act: Act }>()("Shop") {}

const play =
  (make: Make, options: Partial<SimulateOptions<Shop, Shop["Service"]>> = { seeds: 1, faultMs: 1000 }) => (): void =>
    simulate({
      tag: Shop,
      service: Layer.effect(Shop, Effect.map(make, (act) => ({ act }))),
      clientsPerNode: 1,
      property: () => ({ client: ({ act }) => Effect.ensuring(act, Effect.sleep(1000)), verify: () => Effect.void }),
      ...options
    })

const withWorker = (handler: (id: string) => Act): Make =>
  Effect.flatMap(
    JobQueue.make("q", Schema.Int),
    (queue) => Effect.as(queue.work(({ id }) => handler(id)), queue.add(1))
  )

it("passes a service that reads at its start and dies of outages, with all faults", () => {
  const make = DistKv.use((kv) => Effect.as(kv.list({ timeout: 50 }), Effect.orDie(kv.set("a", "b", { timeout: 500 }))))
  assert.doesNotThrow(play(make, { seeds: 12, faults: faultClasses, faultMs: 10_000 }))
})

it("rolls no node back to a version that is too old for its cluster", () => {
  assert.doesNotThrow(play(Effect.succeed(Effect.void), { seeds: 6, faults: ["upgrade"] }))
})

it("finds a job that is not idempotent, with freezes alone", () => {
  const done = new Set<string>()
  const make = withWorker((id) => Effect.sync(() => assert.notEqual(done.size, done.add(id).size, "it ran twice")))
  assert.throws(play(make, { seeds: 100, faults: ["pause"] }), /it ran twice/)
})

it.each<unknown>(["caught", new SyntaxError("caught")])("passes a service that catches its fiber's %s", (defect) => {
  assert.doesNotThrow(play(Effect.succeed(Effect.exit(Effect.timeout(Effect.die(defect), 100)))))
})

it("gives clients the DistKv that the service provides", () => {
  const wrap = (kv: DistKv["Service"]): DistKv["Service"] => ({ ...kv, set: (key, value) => kv.set(`t/${key}`, value) })
  assert.doesNotThrow(() =>
    simulate({
      seeds: 1,
      faultMs: 500,
      tag: DistKv,
      service: Layer.effect(DistKv, DistKv.use((kv) => Effect.succeed(wrap(kv)))),
      property: () => ({ client: (kv) => kv.set("a", "b"), verify: (kv) => kv.get("t/a") })
    })
  )
})

it("passes a client with a loop of its own", () => {
  const make = DistKv.use((kv) => Effect.succeed(Effect.forever(Effect.delay(Effect.ignore(kv.set("a", "b")), 500))))
  assert.doesNotThrow(play(make))
})

it("has a clock of whole milliseconds", () => {
  assert.doesNotThrow(play(Effect.succeed(Effect.map(Clock.currentTimeMillis, (now) => assert.equal(now % 1, 0)))))
})

it.each<readonly [string, Make, RegExp]>([
  ["calls that all fail", Effect.succeed(Effect.fail("sold out")), /no call of a client has succeeded: 'sold out'/],
  ["calls that only wait", Effect.succeed(Effect.never), /none has ended/],
  ["a start that always fails", Effect.fail("no settings"), /does not start on n1: 'no settings'/],
  ["a Promise in a call", Effect.succeed(Effect.promise(async () => 1)), /cannot wait for a Promise/],
  ["a Promise in a handler", withWorker(() => Effect.promise(async () => 1)), /cannot wait for a Promise/],
  ["a defect in a handler", withWorker(() => Effect.die("broken")), /does not hold on n\d: .*broken/]
])("fails for %s", (_, make, message) => assert.throws(play(make), message))

it("refuses an unknown fault", () => {
  assert.throws(play(Effect.succeed(Effect.void), { faults: ["partitions" as never] }), /'partitions' is unknown/)
})
