/** Users and an index of their addresses, with Hono. Bug: a record and its index entry are two writes. */
import { serve } from "@hono/node-server"
import { Hono } from "hono"
import { kv } from "./store.ts"

const app = new Hono()

app.post("/users/:name", async (c) => {
  const [name, email] = [c.req.param("name"), await c.req.json<string>()]
  if (process.env["BUG"]) {
    await kv.set(`users/${name}`, email)
    await kv.set(`emails/${email}`, name)
  } else await kv.setMany([[`users/${name}`, email], [`emails/${email}`, name]])
  return c.json(name)
})
app.get("/users/:name", async (c) => c.json((await kv.get(`users/${c.req.param("name")}`))?.text() ?? null))
app.get("/emails/:email", async (c) => c.json((await kv.get(`emails/${c.req.param("email")}`))?.text() ?? null))
app.post("/visits", async (c) => c.json((await kv.increment("visits")).value))

serve({ fetch: app.fetch, hostname: "127.0.0.1", port: 3000 })
