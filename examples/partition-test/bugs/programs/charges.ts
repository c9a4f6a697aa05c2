/** A worker that charges cards. Bug: each attempt of a job draws a new idempotency key. */
import { randomBytes } from "node:crypto"
import { kv } from "./store.ts"

kv.queue<number>("charges").work(async ({ data, id }) => {
  const key = process.env["BUG"] ? randomBytes(8).toString("hex") : id
  await fetch(`${process.env["BANK"]}/charges/${data}`, { method: "POST", headers: { "idempotency-key": key } })
})
