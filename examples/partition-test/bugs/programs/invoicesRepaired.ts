import express from "express"
import { kv } from "./store.ts"

const numbers = kv.collection<number>("numbers/")

express().post("/invoices/:shop", async ({ params: { shop } }, res) => {
  const { value } = await numbers.update(shop, (last) => last + 1, { initial: 0 })
  res.json(value)
}).listen(3000, "127.0.0.1")
