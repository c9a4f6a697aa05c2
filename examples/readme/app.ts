import { open } from "distkv/promises"
import express from "express"
import { z } from "zod"

const kv = await open({ dataDir: "./data", thread: true })

const User = z.object({ email: z.email() })
const users = kv.collection("users/", User, { indexes: { byEmail: { on: ["email"], unique: true } } })
await users.set("ann", { email: "ann@example.com" })
console.log((await users.index.byEmail.get(["ann@example.com"]))?.key) // ann

const mails = kv.queue("mails", z.object({ to: z.email() })) // typed jobs, stored on disk
mails.work(({ data }) => console.log("mail to", data.to)) // retried if it throws

kv.cron("report", "*/5 * * * * *", ({ scheduledAt }) => console.log("report", scheduledAt)) // once for all replicas

express()
  .post("/mails", express.json(), async (req, res) => res.json(await mails.add(req.body)))
  .post("/invoices", async (_, res) => res.json(await kv.withLock("invoices", async ({ token }) => ({ token }))))
  .post("/visits", async (_, res) => res.json((await kv.increment("visits")).value))
  .listen(Number(process.env["PORT"] ?? 3000), "127.0.0.1")
