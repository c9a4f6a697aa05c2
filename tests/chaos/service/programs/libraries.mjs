// A service that uses Redis' libraries as their manuals show: with default options and `error` listeners, and without
// catching a failed call, which thus ends the process. Every request over HTTP is answered with its report.
import { createAdapter } from "@socket.io/redis-adapter"
import Bull from "bull"
import * as bullmq6 from "bullmq"
import * as bullmq5 from "bullmq5"
import { Redis } from "ioredis"
import { strictEqual } from "node:assert"
import { once } from "node:events"
import { createServer } from "node:http"
import { setTimeout as sleep } from "node:timers/promises"
import { createClient } from "redis"
import { Server } from "socket.io"
import { io } from "socket.io-client"

const { PORT, REDIS_URL } = process.env
const url = new URL(REDIS_URL).href
const concurrency = 4
const report = { progress: {}, added: {}, held: {}, released: 0, heard: {}, errors: 0, closedSubscribers: 0, loops: 0 }
/** While it is set, handlers wait for it. */
let hold
let isStopping = false

const logErrors = (name, emitter) =>
  emitter.on("error", (error) => {
    if (name === "node-redis' subscriber" && error.message === "Socket closed unexpectedly") report.closedSubscribers++
    else report.errors++
    console.error(`${name} reports`, error)
  })

const repeat = async (everyMs, step) => {
  report.loops++
  for (let n = 1; !isStopping; n++) {
    await step(n)
    await sleep(everyMs)
  }
  report.loops--
}

const count = (name, client) => {
  const key = `count-${crypto.randomUUID()}`
  return repeat(20, async (n) => {
    strictEqual(await client.incr(key), n, `${name} has counted wrongly`)
    report.progress[name] = Date.now()
  })
}

/** No handler ever fails. Those that were held end a second apart. */
const handle = async (name) => {
  if (hold !== undefined) {
    const place = report.held[name] = (report.held[name] ?? 0) + 1
    await hold.promise
    await sleep(place * 1000)
    report.released++
  }
  report.progress[name] = Date.now()
}

const produce = (name, add) =>
  repeat(200, async () => {
    await add()
    report.added[name] = (report.added[name] ?? 0) + 1
  })

const useBull = (name) => {
  const queue = logErrors(name, new Bull(name, url))
  void queue.process(concurrency, () => handle(name))
  return produce(name, () => queue.add({}))
}

const useBullMq = (name, { Queue, Worker }) => {
  const connection = { url }
  const queue = logErrors(name, new Queue(name, { connection }))
  logErrors(name, new Worker(name, () => handle(name), { connection, concurrency }))
  return produce(name, () => queue.add("mail", {}))
}

/** A browser of this replica notes when the latest broadcast of each replica was sent. */
const useSocketIo = async (name, publisher, subscriber) => {
  const http = createServer().listen(0, "127.0.0.1")
  await once(http, "listening")
  const server = new Server(http, { adapter: createAdapter(publisher, subscriber, { key: name }) })
  const heard = report.heard[name] = {}
  io(`http://127.0.0.1:${http.address().port}`).on("news", (from, sentAt) => heard[from] = sentAt)
  return repeat(200, () => server.emit("news", PORT, Date.now()))
}

const connectIoredis = () => logErrors("ioredis", new Redis(url))
const connectNodeRedis = (name = "node-redis") => logErrors(name, createClient({ url })).connect()

const actions = {
  "/hold": () => {
    Object.assign(report, { held: {}, released: 0 })
    hold = Promise.withResolvers()
  },
  "/release": () => {
    hold.resolve()
    hold = undefined
  },
  "/stop": () => isStopping = true
}
createServer((request, response) => {
  actions[request.url]?.()
  response.end(JSON.stringify(report))
}).listen(Number(PORT), "127.0.0.1")

await Promise.all([
  count("ioredis", connectIoredis()),
  connectNodeRedis().then((client) => count("node-redis", client)),
  useBull("bull"),
  useBullMq("bullmq5", bullmq5),
  useBullMq("bullmq6", bullmq6),
  useSocketIo("socket.io-ioredis", connectIoredis(), connectIoredis()),
  Promise.all([connectNodeRedis(), connectNodeRedis("node-redis' subscriber")])
    .then((pair) => useSocketIo("socket.io-node-redis", ...pair))
])
