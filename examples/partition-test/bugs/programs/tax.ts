/** Reads the tax rate once, at the first sale. Bug: it also keeps a Promise that has rejected. */
import express from "express"
import { kv } from "./store.ts"

let rate: Promise<number> | undefined

const readRate = (): Promise<number> =>
  rate ??= kv.get("rate").then((entry) => Number(entry?.text()), (error: unknown) => {
    if (!process.env["BUG"]) rate = undefined
    throw error
  })

express().post("/sales/:price", async ({ params: { price } }, res) => {
  const tax = Number(price) * await readRate()
  await kv.set(`sales/${crypto.randomUUID()}`, String(tax))
  res.json(tax)
}).listen(3000, "127.0.0.1")
