// A service that carries its store. It needs no signal handler, and may be scaled to any number, also to zero.
import { open } from "@distkv/promises"
import express from "express"

const { KV_BACKUP, KV_PEERS = "", KV_RECIPE, KV_SECRET } = process.env

// Your own service needs only one of the two. See docs/operations/deploying.md.
const withVolumes = { thread: true }
const withBucket = { ephemeral: true, backup: KV_BACKUP, takeoverAfter: "30s" }

// This resolves once the replica has found the others, or has restored the bucket.
const kv = await open({
  dataDir: "/var/lib/shop",
  peers: [KV_PEERS],
  secret: KV_SECRET,
  cluster: "production",
  ...KV_RECIPE === "volumes" ? withVolumes : withBucket,
  logLevel: "info"
})
const counters = kv.collection("counters/")

express()
  .get("/readyz", async (_, response) => {
    const { ready } = await kv.status()
    response.sendStatus(Object.values(ready).every(Boolean) ? 200 : 503)
  })
  .post("/visits", async (_, response) => {
    const { value } = await counters.update("visits", (visits) => visits + 1, { initial: 0 })
    response.json(value)
  })
  .listen(3000)
