/** Renames `price` to `cents`. Bug: it reads both, but writes only the new field, which `shop1.ts` cannot read. */
import express from "express"
import { z } from "zod"
import { kv } from "./store.ts"

const items = kv.collection("items/", z.object({ cents: z.number(), price: z.number() }).partial())

express()
  .post("/fig/:cents", async (req, res) => {
    const cents = Number(req.params.cents)
    res.json(await items.set("fig", process.env["BUG"] ? { cents } : { cents, price: cents }))
  })
  .get("/fig", async (_, res) => {
    const item = await items.get("fig")
    res.json(item?.cents ?? item?.price ?? 0)
  })
  .listen(3000, "127.0.0.1")
