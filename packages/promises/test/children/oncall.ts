/**
 * One replica of a shop with a dashboard behind its login. Its argument is the options of `open`, and it prints its
 * port. `POST /test/NAME` runs one of `steps`. `server/test/dashboard/OnCall.ts` starts it.
 */
import express from "express"
import type { AddressInfo } from "node:net"
import { setTimeout as sleep } from "node:timers/promises"
import type { NodeOptions } from "../../src/index.ts"
import { open } from "./built.ts"
import { makeRedisSteps } from "./RedisSteps.ts"

const options: NodeOptions = JSON.parse(process.argv[2]!)
const kv = await open({ ...options, holder: { host: options.nodeId!, pid: process.pid }, logLevel: "error" })
const range = (length: number): Array<number> => Array.from({ length }, (_, index) => index)
const isSet = async (key: string): Promise<boolean> => await kv.get(key) !== null
const forever = new Promise<never>(() => undefined)

const videos = kv.queue("videos")
const webhooks = kv.queue("webhooks", { backoff: "1h", keepCompleted: "1h" })
const invoices = kv.queue("invoices", { keepCompleted: "1d" })
const mails = kv.queue("mails", { attempts: 1 })

videos.work(({ id }) => id === "video-77" ? forever : null, { maxRunning: 1 })
invoices.work(({ id }) => ({ file: `${id}.pdf`, pages: 2 }))
webhooks.work(async () => {
  if (await isSet("outage")) throw new Error("the partner answered 503 Service Unavailable")
})
mails.work(async () => {
  if (await isSet("outage")) throw new Error("the mail provider refused the connection")
  await kv.increment("sent")
}, { concurrency: 20 })
kv.cron(
  "stock-sync",
  "*/3 * * * * *",
  async () => (await kv.deleteRange({ prefix: "hang" })).deleted > 0 ? forever : null
)
kv.cron("annual-report", "30 2 1 1 *", () => null, { timeZone: "Europe/Berlin" })

const steps: Readonly<Record<string, (body: never) => Promise<unknown>>> = {
  ...makeRedisSteps(kv.redisUrl!),
  findNodeUrl: async () => kv.url,
  break: async () => {
    await kv.setMany([["outage", ""], ["hang", ""], ["sent", "0"]])
    for (const id of ["video-77", "video-78"]) await videos.add({ format: "1080p" }, { id })
    await webhooks.add({ event: "order.paid", order: 1041 }, { id: "order-1041-paid" })
    await invoices.add({ customer: "ann@example.com", total: 39.6 }, { id: "invoice-1041" })
    await kv.queue("exports").add({ format: "csv" })
    await Promise.all(range(500).map((n) => mails.add({ to: `user${n}@example.com` }, { id: `welcome-${n}` })))
  },
  endOutage: () => kv.delete("outage"),
  countSent: async () => Number((await kv.get("sent"))?.text()),
  set: (entries: Array<[string, string]>) => Promise.all(entries.map(([key, value]) => kv.set(key, value))),
  fill: ({ jobs, name }: { name: string; jobs: number }) => {
    const queue = kv.queue(name)
    return Promise.all(range(jobs).map((n) => queue.add(n))).then(() => null)
  },
  /** The milliseconds of a lock with a write inside, again and again. */
  probe: async ({ ms }: { ms: number }) => {
    const times: Array<number> = []
    for (const end = performance.now() + ms; performance.now() < end;) {
      // The pause counts if it is too long, since a blocked event loop delays the start of a call too.
      const due = performance.now() + 20
      await sleep(20)
      await kv.withLock("probe", () => kv.set("probed", ""))
      times.push(performance.now() - due)
    }
    return times
  }
}

const requireAdmin: express.RequestHandler = (req, res, next) =>
  req.headers.cookie === "user=admin" ? next() : void res.sendStatus(401)

const server = express()
  .use(express.json())
  .get("/login", (_, res) => res.cookie("user", "admin").redirect("/admin/jobs"))
  .use("/admin/jobs", requireAdmin, kv.dashboard({ authorize: () => true, stuckAfter: "10s" }))
  .use("/admin/store", requireAdmin, kv.dashboard({ authorize: () => true, access: "admin" }))
  .get("/metrics", (_, res) => kv.metrics({ format: "prometheus" }).then((text) => res.type("text").send(text)))
  .post(
    "/test/:name",
    (req, res) => steps[req.params.name]!(req.body as never).then((value) => res.json(value ?? null))
  )
  .listen(0, "127.0.0.1", () => process.stdout.write(String((server.address() as AddressInfo).port)))
