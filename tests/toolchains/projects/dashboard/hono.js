import { serve } from "@hono/node-server"
import { open } from "distkv/promises"
import { Hono } from "hono"

const kv = await open({ memory: true })
const requireAdmin = (c, next) => c.req.header("cookie") === "user=admin" ? next() : c.body(null, 401)
const app = new Hono()

const dashboard = kv.dashboard({ authorize: () => true })
app.all("/admin/jobs/*", requireAdmin, (c) => dashboard.fetch(c.req.raw))

serve({ fetch: app.fetch, port: Number(process.env.PORT), hostname: "127.0.0.1" })
