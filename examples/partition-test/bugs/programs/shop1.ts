/** The version before `shop2.ts`. */
import express from "express"
import { z } from "zod"
import { kv } from "./store.ts"

const items = kv.collection("items/", z.object({ price: z.number() }))

express()
  .post("/fig/:price", async (req, res) => res.json(await items.set("fig", { price: Number(req.params.price) })))
  .get("/fig", async (_, res) => res.json((await items.get("fig"))?.price ?? 0))
  .listen(3000, "127.0.0.1")
