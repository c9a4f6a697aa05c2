import { open } from "distkv/promises"
import express from "express"
import helmet from "helmet"

const kv = await open({ dataDir: "./data", thread: true })
const requireAdmin = (req, res, next) => req.headers.cookie === "user=admin" ? next() : res.sendStatus(401)
const app = express().use(helmet(), express.json(), express.urlencoded())

app.use("/admin/jobs", requireAdmin, kv.dashboard({ authorize: () => true }))

app.listen(Number(process.env.PORT), "127.0.0.1")
