/** `stored-0.2.0.json` has all keys that the Layers of 0.2.0 left for a piano, a sofa, a book and a failed mail. */
import { DistKv, DistKvLayer } from "@distkv/core"
import { DistKvRetention } from "@distkv/effect"
import * as Inspection from "@distkv/effect/internal"
import { listFailed, openQueue, resolveFailed } from "@distkv/jobs/internal/reports"
import { assert, it } from "@effect/vitest"
import { Clock, Effect, Layer, Schedule } from "effect"
import { DurableDeferred } from "effect/workflow"
import * as fs from "node:fs"
import { layerShop, mail, Order } from "./Shop.ts"

const stored: Record<string, string> = JSON.parse(
  fs.readFileSync(new URL("stored-0.2.0.json", import.meta.url), "utf8")
)
/** The time of the recording. */
const storedAt = Number(stored["queue/shop%2Fmail/element/m1"]!.split("/")[1])

/** The real clock, moved so that it shows this time now. */
const layerClock = (time: number) =>
  Layer.effect(
    Clock.Clock,
    Clock.clockWith((clock) => {
      const shift = time - Date.now()
      const now = () => Date.now() + shift
      return Effect.succeed(
        Object.assign(Object.create(clock), { currentTimeMillisUnsafe: now, currentTimeMillis: Effect.sync(now) })
      )
    })
  )

const expectRuns = Effect.fnUntraced(function*(expected: ReadonlyArray<string>) {
  const records = yield* Inspection.openCluster(yield* DistKv, undefined)
  const read = Effect.map(
    Inspection.listRuns(records, { limit: 10 }),
    ({ items }) =>
      items.map(({ payload, state, workflowName }) => `${workflowName} ${JSON.parse(payload!).id} ${state}`).sort()
  )
  const until = (found: ReadonlyArray<string>) => found.join() === expected.join()
  assert.deepStrictEqual(yield* Effect.repeat(read, { until, times: 3000, schedule: Schedule.spaced(20) }), expected)
})

it.live("the runs and elements of 0.2.0 are shown, go on running, and are deleted once they have finished", () =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    yield* kv.setMany(Object.entries(stored))
    const sofa = ["Order 1 suspended", "Shipment 1 suspended"] as const
    yield* expectRuns(["Order 0 suspended", sofa[0], "Order 2 succeeded", sofa[1], "Shipment 2 succeeded"])
    const queue = openQueue(kv, "queue/", "shop/mail")
    const { items: [failed] } = yield* listFailed(queue, { limit: 10, textLength: 100 })
    assert.include(failed, { id: "m1", payload: `"hello"`, cause: null })

    yield* Effect.gen(function*() {
      yield* resolveFailed(queue, failed!.handle, "retry")
      assert.strictEqual(yield* (yield* mail).take(Effect.succeed), "hello")
      const approval = DurableDeferred.make("approval")
      const executionId = yield* Order.executionId({ id: 0, item: "piano" })
      const token = DurableDeferred.tokenFromExecutionId(approval, { workflow: Order, executionId })
      yield* DurableDeferred.succeed(approval, { token, value: undefined })
      assert.strictEqual(yield* Order.execute({ id: 0, item: "piano" }), "parcel 0")
      yield* Effect.repeat(kv.list({ prefix: "cluster/todo/" }), {
        until: ({ entries }) => entries.length === 1,
        schedule: Schedule.spaced(20)
      })
    }).pipe(Effect.provide(Layer.provideMerge(layerShop(), layerClock(storedAt + 60_000))))

    const retention = DistKvRetention.layer({ keep: "1h", interval: 20 })
    yield* Effect.provide(expectRuns(sofa), Layer.provide(retention, layerClock(storedAt + 7_200_000)))
  }).pipe(Effect.provide(DistKvLayer.memory)))
