/** Places orders at three processes of the shop, and kills one of them in the middle: `npm run example`. */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Console, Effect, Schema } from "effect"
import { type Shop, startThree, waitFor } from "./Processes.ts"

const order = Effect.fn(function*({ name, url }: Shop, id: number, item: string) {
  const request = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ id, item })
  }
  const { status, statusText } = yield* Effect.tryPromise(() => fetch(`${url}/orders`, request))
  yield* Console.log(`Order ${id} (a ${item}) at ${name}: ${status} ${statusText}`)
})

/** The ledger of an order, as soon as it has this many lines. */
const ledger = ({ url }: Shop, id: number, length: number) => {
  const json = Effect.tryPromise(async (signal) => (await fetch(`${url}/orders/${id}`, { signal })).json())
  const lines = Effect.flatMap(json, Schema.decodeUnknownEffect(Schema.Array(Schema.String)))
  return waitFor(lines, (found) => found.length >= length)
}

const demo = Effect.gen(function*() {
  yield* Console.log("Starting three processes. Together they accept two orders a minute.")
  const shops = yield* startThree
  yield* order(shops[0], 1, "book")
  yield* order(shops[1], 2, "unicorn")
  yield* order(shops[2], 3, "lamp")

  for (const id of [1, 2]) yield* ledger(shops[0], id, 1)
  const victim = shops.find(({ lines }) => lines.includes("order 1: charge")) ?? shops[0]
  yield* victim.kill
  yield* Console.log(`Killed ${victim.name}, which had charged for order 1. The others take over.`)

  const survivor = victim === shops[0] ? shops[1] : shops[0]
  for (const id of [1, 2]) yield* Console.log(`Ledger of order ${id}: ${(yield* ledger(survivor, id, 2)).join(", ")}`)

  // The cron job goes on too.
  const reports = Effect.sync(() => shops.flatMap(({ lines }) => lines.filter((line) => line.startsWith("report for"))))
  yield* waitFor(reports, (printed) => new Set(printed).size >= 2)
})

NodeRuntime.runMain(Effect.scoped(demo))
