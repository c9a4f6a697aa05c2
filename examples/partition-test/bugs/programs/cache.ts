/** Prices, with Fastify. Bug: a write clears only the cache of its own process. */
import fastify from "fastify"
import { kv } from "./store.ts"

const prices = kv.collection<number>("prices/")
const cache = new Map<string, number>()
const app = fastify({ logger: { level: "error", base: null } })

app.get<{ Params: { item: string } }>("/prices/:item", async ({ params: { item } }) => {
  const price = cache.get(item) ?? await prices.get(item) ?? 0
  if (process.env["BUG"]) cache.set(item, price)
  return price
})

app.post<{ Params: { item: string }; Body: number }>("/prices/:item", async ({ body, params: { item } }) => {
  await prices.set(item, body)
  return cache.delete(item)
})

process.once("SIGTERM", () => void app.close().then(() => kv.close()))
await app.listen({ port: 3000 })
