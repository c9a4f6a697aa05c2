import express from "express"
import { kv } from "./store.ts"

const numbers = kv.collection<number>("numbers/")
const locked = new Set<string>()

express().post("/invoices/:shop", async ({ params: { shop } }, res) => {
  if (locked.has(shop)) return void res.sendStatus(503)
  locked.add(shop)
  try {
    const number = (await numbers.get(shop) ?? 0) + 1
    await numbers.set(shop, number)
    res.json(number)
  } finally {
    locked.delete(shop)
  }
}).listen(3000, "127.0.0.1")
