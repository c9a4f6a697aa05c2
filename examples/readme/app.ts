import { open } from "distkv/promises"
import express from "express"
import { setInterval } from "node:timers/promises"
import { z } from "zod"

const kv = await open({ dataDir: "./data" })
const config = kv.collection("config/", z.object({ perMinute: z.number() }))
const limits = await config.live("limits") // typed, and kept current in every replica

void kv.whileLeader("scheduler", async ({ signal }) => { // on one replica, and on another if that is lost
  for await (const _ of setInterval(1000, null, { signal })) console.log("tick", limits.get())
}, { ttl: "10s", onError: console.error }) // after an error, it campaigns again
express()
  .put("/limits", express.json(), async (req, res) => res.json(await config.set("limits", req.body)))
  .post("/invoices", (_, res) => kv.withLock("invoices", async ({ token }) => res.json({ token }))) // one at a time
  .listen(Number(process.env["PORT"] ?? 3000), "127.0.0.1")
