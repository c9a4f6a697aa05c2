/** Each request extends its session. Bug: that brings back a session which a logout has just deleted. */
import { Guard, Op } from "distkv/promises"
import express from "express"
import { kv } from "./store.ts"

express()
  .get("/me/:session", async (req, res) => {
    const key = `sessions/${req.params.session}`
    const user = (await kv.get(key))?.text() ?? null
    const guards = process.env["BUG"] ? [] : [Guard.present(key)]
    if (user !== null) await kv.txn({ if: guards, then: [Op.set(key, user, { ttl: "1h" })] })
    res.json(user)
  })
  .post("/logout/:session", async (req, res) => res.json(await kv.delete(`sessions/${req.params.session}`)))
  .listen(3000, "127.0.0.1")
