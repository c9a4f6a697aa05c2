/** A correct site with static files, a logger that writes in a thread, and a native addon. */
import bcrypt from "bcrypt"
import express from "express"
import { devNull } from "node:os"
import pino from "pino"
import { kv } from "./store.ts"

const log = pino({ transport: { target: "pino/file", options: { destination: devNull } } })

express().use(express.static(import.meta.dirname), express.json())
  .post("/users", async ({ body: { name, password } }, res) => {
    log.info({ name }, "a new user")
    await kv.set(`users/${name}`, await bcrypt.hash(password, 4))
    res.json(name)
  })
  .post("/logins", async ({ body: { name, password } }, res) => {
    res.json(await bcrypt.compare(password, (await kv.get(`users/${name}`))?.text() ?? ""))
  })
  .listen(3000, "127.0.0.1")
