/** Credits a payment once, although its sender retries. Bug: it marks the event as seen before it has credited it. */
import express from "express"
import { kv } from "./store.ts"

const sums = kv.collection<number>("sums/")

const creditInSteps = async (id: string): Promise<void> => {
  if ((await kv.set(`events/${id}`, "")).created) await sums.update("ann", (sum) => sum + 1, { initial: 0 })
}

const credit = (id: string): Promise<void> =>
  kv.transaction(async (tx) => {
    if (await tx.get(`events/${id}`) !== null) return
    tx.set(`events/${id}`, "")
    tx.collection(sums).set("ann", (await tx.collection(sums).get("ann") ?? 0) + 1)
  })

express()
  .post("/events/:id", async (req, res) => {
    await (process.env["BUG"] ? creditInSteps : credit)(req.params.id)
    res.json("ok")
  })
  .get("/sum", async (_, res) => res.json(await sums.get("ann") ?? 0))
  .listen(3000, "127.0.0.1")
