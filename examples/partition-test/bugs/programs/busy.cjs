/** One export at a time, in CommonJS. Bug: the key that says "busy" has no TTL, so it outlives a crash. */
const { Guard, Op } = require("distkv/promises")
const express = require("express")
const store = require("./store.cjs")

const app = express().post("/exports", async (_, res) => {
  const { kv } = store
  const options = process.env.BUG ? {} : { ttl: "30s" }
  const { succeeded } = await kv.txn({ if: [Guard.absent("busy")], then: [Op.set("busy", "yes", options)] })
  if (!succeeded) return void res.sendStatus(409)
  try {
    await kv.increment("exports")
  } finally {
    await kv.delete("busy")
  }
  res.sendStatus(204)
})

if (require.main === module) void store.start().then(() => app.listen(3000, "127.0.0.1"))
