/** The store of a service that follows one of the manual's two recipes. It runs on older releases too. */
import { keyvStore, sessionStore } from "distkv/adapters"
import { Op, open } from "distkv/promises"
import session from "express-session"
import { Keyv } from "keyv"
import { once } from "node:events"
import { appendFileSync } from "node:fs"
import { hostname } from "node:os"
import { setTimeout as sleep } from "node:timers/promises"
import { promisify } from "node:util"

const { BACKUP, DISTKV_OPERATOR_TOKEN_FILE, DISTKV_PEERS, DISTKV_SECRET, JOB_FILE } = process.env

export const kv = await open({
  dataDir: "data",
  ...DISTKV_PEERS ? { peers: [DISTKV_PEERS] } : { bootstrap: true },
  secret: DISTKV_SECRET,
  cluster: "production",
  ...BACKUP ? { ephemeral: true, backup: BACKUP, takeoverAfter: "30s" } : { thread: true },
  shared: process.env.NEXT_RUNTIME !== undefined,
  // The audit reads through this port.
  http: { host: "0.0.0.0", port: 11_000 },
  insecureHttp: true,
  operatorTokenFile: DISTKV_OPERATOR_TOKEN_FILE,
  log: ({ level, message }) => process.stderr.write(`${new Date().toISOString()} distkv ${level}: ${message}\n`)
})

const mails = kv.queue("mails")
const sessions = sessionStore(kv, session)
const cache = new Keyv({ store: keyvStore(kv), throwOnErrors: true })

export const startWork = () => {
  const record = (event) => appendFileSync(JOB_FILE, `${JSON.stringify({ ...event, host: hostname() })}\n`)
  mails.work(async ({ commit, data }) => {
    await sleep(1000)
    commit(Op.increment(`sent/${String(data)}`))
  }, { concurrency: 8 })
  kv.cron("report", "*/2 * * * * *", ({ scheduledAt }) => kv.set("report", String(Number(scheduledAt))))
  void kv.whileLeader("scheduler", async ({ signal, token }) => {
    record({ type: "began", token, clusterId: (await kv.status()).clusterId })
    if (!signal.aborted) await once(signal, "abort")
    record({ type: "ended" })
  }, { ttl: "6s" })
}

/** Every seventh write also makes a session, a cache entry and a job. No number of replicas here divides seven. */
const isOrder = (key) => Number(key.slice("w-".length)) % 7 === 0

const write = async (key) => {
  if (isOrder(key)) {
    const logIn = promisify(sessions.set).call(sessions, key, { cookie: {}, user: key })
    await Promise.all([logIn, cache.set(key, { key }), mails.add(key)])
  }
  return await kv.set(key, key)
}

const findFlaws = async (key) => {
  const runs = (await kv.get(`sent/${key}`))?.text() ?? "0"
  return [
    ...(await promisify(sessions.get).call(sessions, key))?.user === key ? [] : [`the session ${key} is lost`],
    ...(await cache.get(key))?.key === key ? [] : [`the cache entry ${key} is lost`],
    ...runs === "1" ? [] : [`the job ${key} was committed ${runs} times`]
  ]
}

/** Returns the JSON of the answer to a request. */
export const answer = async (url, body) => {
  if (url.includes("/v1/kv/")) return await write(body)
  if (url.endsWith("/status")) return await kv.status()
  const { keys, since } = JSON.parse(body)
  const flaws = (await Promise.all(keys.filter(isOrder).map(findFlaws))).flat()
  return Number((await kv.get("report"))?.text()) >= since ? flaws : ["the schedule does not run", ...flaws]
}
