import { open } from "distkv/promises"
import express from "express"
import { z } from "zod"

const kv = await open({ dataDir: "./data", thread: true })

await kv.set("greeting", "hello")
console.log((await kv.get("greeting"))?.text())

const mails = kv.queue("mails", z.object({ to: z.email() })) // typed jobs, stored on disk
mails.work(({ data }) => console.log("mail to", data.to)) // retried if it throws

kv.cron("report", "*/5 * * * * *", ({ scheduledAt }) => console.log("report", scheduledAt)) // once for all replicas

express()
  .post("/mails", express.json(), async (req, res) => res.json(await mails.add(req.body)))
  .post("/invoices", async (_, res) => res.json(await kv.withLock("invoices", async ({ token }) => ({ token }))))
  .post("/visits", async (_, res) => res.json((await kv.increment("visits")).value))
  .listen(Number(process.env["PORT"] ?? 3000), "127.0.0.1")
