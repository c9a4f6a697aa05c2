/** The calls that each row of the meter makes. They run in the measured process, so they add as little as they can. */
import type * as Promises from "@distkv/promises"
import { once } from "node:events"
import { createConnection } from "node:net"
import type { BullMq, Redis } from "../jobs/Backends.ts"
import type { RowName } from "./Rows.ts"

export interface Cluster {
  readonly leader: Promises.DistKv
  readonly follower: Promises.DistKv
  readonly connect: typeof Promises.connect
  /** Loads `bullmq` or `ioredis`. */
  readonly loadClient: (name: string) => unknown
}

export interface Load {
  readonly step: (serial: number) => Promise<unknown>
  /** Ends whatever would go on working during other rows. */
  readonly close?: () => Promise<unknown>
}

type StartLoad = (cluster: Cluster) => Promise<Load>

interface Data {
  readonly keys: ReadonlyArray<string>
  readonly value: string
}

const makeData = (keys: number, bytes: number): Data => ({
  keys: Array.from({ length: keys }, (_, i) => `key-${bytes}-${i}`),
  value: "v".repeat(bytes)
})
const small = makeData(64, 256)
const large = makeData(4, 50_000)
const mail = { to: "ann" }

/** A request, and how its reply must begin and end. */
interface Exchange {
  readonly request: Buffer
  readonly head: string
  readonly tail: string
}

interface Connection {
  readonly send: (exchange: Exchange) => Promise<void>
  readonly close: () => Promise<unknown>
}

const readBuffer = Buffer.alloc(2 ** 16)

/** A client without streams or a parser, for one request at a time. */
const openConnection = async (url: string): Promise<Connection> => {
  let onRead: (length: number) => void
  const callback = (length: number): boolean => {
    onRead(length)
    return true
  }
  const { hostname: host, port } = new URL(url)
  const socket = createConnection({ host, port: Number(port), noDelay: true, onread: { buffer: readBuffer, callback } })
  await once(socket, "connect")
  const read = (from: number, to: number): string => readBuffer.toString("latin1", from, to)
  const send: Connection["send"] = ({ head, request, tail }) =>
    new Promise((resolve, reject) => {
      let chunks = 0
      onRead = (length) => {
        if (chunks++ === 0 && read(0, head.length) !== head) reject(new Error(`a wrong reply: ${read(0, length)}`))
        else if (tail === "" || read(length - tail.length, length) === tail) resolve()
      }
      socket.write(request)
    })
  return { send, close: () => once(socket.destroy(), "close") }
}

type Call = "get" | "set"
type Protocol = Record<Call, (key: string, value: string) => Exchange> & {
  readonly findUrl: (node: Promises.DistKv) => string
}

const encodeCommand = (...words: ReadonlyArray<string>): Buffer =>
  Buffer.from(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`)

const redis: Protocol = {
  findUrl: ({ redisUrl }) => redisUrl!,
  get: (key, value) => ({ request: encodeCommand("GET", key), head: `$${value.length}\r\n`, tail: "\r\n" }),
  set: (key, value) => ({ request: encodeCommand("SET", key, value), head: "+OK\r\n", tail: "" })
}

const makeHttpExchange = (method: string, key: string, body: string): Exchange => ({
  request: Buffer.from(
    `${method} /v1/kv/${key} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: ${body.length}\r\n\r\n${body}`
  ),
  head: "HTTP/1.1 20",
  tail: ""
})

const http: Protocol = {
  findUrl: ({ url }) => url!,
  get: (key) => makeHttpExchange("GET", key, ""),
  set: (key, value) => makeHttpExchange("PUT", key, value)
}

/** A step is one request, for the keys in turn. */
const sendAlone =
  (protocol: Protocol, call: Call, { keys, value }: Data, at: "leader" | "follower" = "leader"): StartLoad =>
  async (cluster) => {
    const { close, send } = await openConnection(protocol.findUrl(cluster[at]))
    const exchanges = keys.map((key) => protocol[call](key, value))
    return { step: (serial) => send(exchanges[serial % keys.length]!), close }
  }

/** A step is one command for each key, each on a connection of its own. */
const sendTogether = (call: Call, { keys, value }: Data): StartLoad => async ({ leader }) => {
  const connections = await Promise.all(keys.map(() => openConnection(redis.findUrl(leader))))
  const exchanges = keys.map((key) => redis[call](key, value))
  return {
    step: () => Promise.all(connections.map(({ send }, i) => send(exchanges[i]!))),
    close: () => Promise.all(connections.map(({ close }) => close()))
  }
}

const makeStep = (kv: Promises.DistKv, call: Call, { keys, value }: Data): Load["step"] =>
  call === "get"
    ? (serial) => kv.get(keys[serial % keys.length]!)
    : (serial) => kv.set(keys[serial % keys.length]!, value)

const callLeader = (call: Call, data: Data): StartLoad => async ({ leader }) => ({ step: makeStep(leader, call, data) })

const callRemotely = (stepOf: (client: Promises.DistKv) => Load["step"]): StartLoad => async ({ connect, leader }) => {
  const client = await connect({ endpoints: [http.findUrl(leader)] })
  return { step: stepOf(client), close: () => client.close() }
}

const getAll = (kv: Promises.DistKv, { keys }: Data): Promise<unknown> => Promise.all(keys.map((key) => kv.get(key)))

const setAll = (kv: Promises.DistKv, { keys, value }: Data): Promise<unknown> =>
  Promise.all(keys.map((key) => kv.set(key, value)))

/** A step adds a job, and waits for its handler. The job is completed in the pause before the next step. */
const runJobs = (
  add: () => Promise<unknown>,
  work: (handler: () => Promise<void>) => { readonly close: () => Promise<void> }
): Required<Load> => {
  let onHandled: () => void
  const worker = work(async () => onHandled())
  const step: Load["step"] = () => Promise.all([new Promise<void>((resolve) => onHandled = resolve), add()])
  return { step, close: () => worker.close() }
}

const runBullMq: StartLoad = async ({ follower, loadClient }) => {
  const { Queue, Worker } = loadClient("bullmq") as BullMq
  const { Redis } = loadClient("ioredis") as { readonly Redis: Redis }
  const { hostname: host, port } = new URL(redis.findUrl(follower))
  const connection = new Redis({ host, port: Number(port), maxRetriesPerRequest: null })
  const queue = new Queue("mails", { connection, defaultJobOptions: { removeOnComplete: true } })
  const jobs = runJobs(() => queue.add("mail", mail), (handler) => new Worker("mails", handler, { connection }))
  return { step: jobs.step, close: () => jobs.close().then(() => connection.quit()) }
}

/** Writes all keys that the loads read. */
export const fillKeys = async ({ leader }: Cluster): Promise<void> => {
  await Promise.all([setAll(leader, small), setAll(leader, large)])
  if (leader.redisUrl === undefined) return
  const { close, send } = await openConnection(leader.redisUrl)
  const pairs = [small, large].flatMap(({ keys, value }) => keys.flatMap((key) => [key, value]))
  await send({ request: encodeCommand("MSET", ...pairs), head: "+OK\r\n", tail: "" })
  await close()
}

export const loads: Readonly<Record<RowName, StartLoad>> = {
  "get": sendAlone(redis, "get", small),
  "get-follower": sendAlone(redis, "get", small, "follower"),
  "set": sendAlone(redis, "set", small),
  "gets-64": sendTogether("get", small),
  "sets-64": sendTogether("set", small),
  "get-50k": sendAlone(redis, "get", large),
  "set-50k": sendAlone(redis, "set", large),
  "job": runBullMq,
  "kv.get": callLeader("get", small),
  "kv.set": callLeader("set", small),
  "kv.sets-64": async ({ leader }) => ({ step: () => setAll(leader, small) }),
  "kv.get-50k": callLeader("get", large),
  "kv.set-50k": callLeader("set", large),
  "kv.queue": async ({ follower }) => {
    const queue = follower.queue("mails")
    return runJobs(() => queue.add(mail), (handler) => queue.work(handler))
  },
  "client.get": callRemotely((client) => makeStep(client, "get", small)),
  "client.set": callRemotely((client) => makeStep(client, "set", small)),
  "client.gets-64": callRemotely((client) => () => getAll(client, small)),
  "client.sets-64": callRemotely((client) => () => setAll(client, small)),
  "http.get": sendAlone(http, "get", small),
  "http.set": sendAlone(http, "set", small),
  "idle": async () => ({ step: async () => {} })
}
