/** An Express service without a signal handler. It embeds an ephemeral replica, and runs a job while it is elected. */
import { DistKvError, open } from "distkv/promises"
import express from "express"
import { randomBytes } from "node:crypto"
import { once } from "node:events"
import { flushCompileCache } from "node:module"
import { hostname } from "node:os"
import { setTimeout as sleep } from "node:timers/promises"
import { recordJobEvent } from "../replicas/JobAudit.ts"

const { BACKUP, DISTKV_EXPECT, DISTKV_OPERATOR_TOKEN_FILE, DISTKV_PEERS = "", DISTKV_SECRET } = process.env
const { BACKUP_INTERVAL_MS, ELECTION_MS, JOB_FILE = "", REDIS_PASSWORD, TAKEOVER_MS, ZONE } = process.env
const host = hostname()

const kv = await open({
  dataDir: "data",
  peers: [DISTKV_PEERS],
  expect: Number(DISTKV_EXPECT),
  secret: DISTKV_SECRET,
  ephemeral: true,
  // The scenarios in `recipes` have the default, a thread.
  thread: false,
  backup: BACKUP === "" ? undefined : BACKUP,
  backupInterval: BACKUP_INTERVAL_MS === undefined ? undefined : Number(BACKUP_INTERVAL_MS),
  takeoverAfter: TAKEOVER_MS === undefined ? undefined : Number(TAKEOVER_MS),
  electionTimeout: ELECTION_MS === undefined ? undefined : Number(ELECTION_MS),
  zone: ZONE,
  // The audit reads through this port.
  http: { host: "0.0.0.0", port: 11_000 },
  insecureHttp: true,
  ...REDIS_PASSWORD !== undefined && { redis: { host: "0.0.0.0", password: REDIS_PASSWORD }, insecureRedis: true },
  operatorTokenFile: DISTKV_OPERATOR_TOKEN_FILE,
  logLevel: "info"
})
flushCompileCache()

/** A leader refuses writes while its checkpoints are far behind, as they get on a slow disk. */
const setPatiently = (key: string, value: Uint8Array): Promise<unknown> =>
  kv.set(key, value, { timeout: "60s" }).catch(async (error: unknown) => {
    if (!(error instanceof DistKvError) || error.code !== "Overloaded") throw error
    await sleep(100)
    return setPatiently(key, value)
  })

express()
  .put("/v1/kv/:key", async ({ params: { key } }, response) => response.json(await kv.set(key, key)))
  .delete("/:prefix", async ({ params: { prefix } }, response) => response.json(await kv.deleteRange({ prefix })))
  // The lock is never released, and outlasts every scenario.
  .post("/lock/:name", async ({ params: { name } }, response) => {
    response.json((await kv.tryLock(name, { ttl: "1h" }))?.token ?? null)
  })
  .get("/status", async (_, response) => response.json(await kv.status()))
  .get("/load", async (_, response) => {
    let count = 0
    for await (const { value } of kv.entries({ prefix: "load/" })) if (value.length > 0) count++
    response.json(count)
  })
  .post("/load/:count/:bytes", async ({ params, query: { prefix = "" } }, response) => {
    const value = randomBytes(Number(params.bytes))
    let next = 0
    await Promise.all(Array.from({ length: 32 }, async () => {
      while (next < Number(params.count)) await setPatiently(`load/${prefix as string}${next++}`, value)
    }))
    response.end()
  })
  .listen(3000)

const { clusterId } = await kv.status()
await kv.whileLeader("scheduler", async ({ signal, token }) => {
  recordJobEvent(JOB_FILE, { type: "began", host, token, clusterId })
  if (!signal.aborted) await once(signal, "abort")
  recordJobEvent(JOB_FILE, { type: "ended", host })
}, { ttl: "6s" })
