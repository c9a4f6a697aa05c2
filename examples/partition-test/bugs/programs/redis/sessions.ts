/** Correct sessions, with connect-redis. */
import { RedisStore } from "connect-redis"
import express from "express"
import session from "express-session"
import { redis } from "./client.ts"

const store = new RedisStore({ client: redis })

express().use(session({ store, secret: "only for this test", resave: false, saveUninitialized: false }))
  .post("/login/:name", (req, res, next) => {
    Object.assign(req.session, { name: req.params.name }).save((error) => error ? next(error) : res.sendStatus(204))
  })
  .get("/me", (req, res) => res.json(Reflect.get(req.session, "name") ?? null))
  .listen(3000, "127.0.0.1")
