/**
 * The clients of one node, in a separate process in the node's network namespace. They call the node over HTTP, record
 * each call, and forward the run's own requests.
 *
 * Every value is written only once in a run, so a value identifies its write.
 */
import { nowMicros } from "@distkv/harness"
import { makePrng, type Prng } from "@distkv/simulator"
import type { EntryInput, EntryOutput, ShownEntry } from "@distkv/simulator/internal"
import { Agent } from "node:http"
import { setTimeout as sleep } from "node:timers/promises"
import { fill } from "./fill.ts"
import { hold } from "./LeaseHolder.ts"
import { type Call, type FromClients, type HeldKey, roundPrefix, type ToClients, type Workload } from "./Protocol.ts"
import { type Reply, sendRequest, Unanswered } from "./Request.ts"
import { watch } from "./Watcher.ts"

const node = Number(process.argv[2])

/** The number of shared keys in each epoch. */
const sharedKeys = 12
/** The interval at which recorded calls are sent to the run. */
const flushMs = 25
/** A client waits this much longer than the timeout that it gives the node. */
const graceMs = 1500
/** One own key in this many stays for the whole run. */
const keepOneIn = 100

let http: string | null = null
let epoch = 0
let isStopped = true
let recorded: Array<Call> = []

const send = (message: FromClients): void => {
  if (process.connected) process.send?.(message)
}

const flush = (): void => {
  if (recorded.length === 0) return
  send({ _tag: "Calls", calls: recorded })
  recorded = []
}

interface EntryJson {
  readonly value: string
  readonly modRevision: string
}

const decodeEntry = (entry: EntryJson | null): ShownEntry | null =>
  entry === null
    ? null
    : { value: Buffer.from(entry.value, "base64").toString("utf8"), modRevision: Number(entry.modRevision) }

const answered = (output: EntryOutput): Call["outcome"] => ({ _tag: "Answered", output })

const toOutcome = (input: EntryInput, { body, revision, status }: Reply): Call["outcome"] => {
  const json = JSON.parse(body)
  if (status === 200) {
    switch (input.op) {
      case "get":
        return answered({ _tag: "Read", revision, entry: decodeEntry(json) })
      case "set": {
        const previous = json.previous === undefined ? undefined : decodeEntry(json.previous)
        return answered({ _tag: "Set", revision: Number(json.revision), created: json.created, previous })
      }
      case "delete":
        return answered({ _tag: "Deleted", revision: Number(json.revision), deleted: json.deleted })
    }
  }
  if (json.code === "KeyNotFound") return answered({ _tag: "Read", revision: Number(json.revision), entry: null })
  if (json.code === "CompareFailed") {
    return answered({ _tag: "CompareFailed", revision: Number(json.revision), current: decodeEntry(json.current) })
  }
  return json.applied === "no" || input.op === "get"
    ? { _tag: "Refused", code: json.code }
    : { _tag: "Unknown", code: json.code }
}

const call = async (agent: Agent, base: string, input: EntryInput, timeoutMs: number): Promise<Call["outcome"]> => {
  const guard: Record<string, string> = input.op === "get" || input.ifRevision === null
    ? {}
    : input.ifRevision === 0
    ? { "If-None-Match": "*" }
    : { "If-Match": `"${input.ifRevision}"` }
  const own = input.key.startsWith("own/")
  const target = `/v1/kv/${encodeURIComponent(input.key)}?timeout=${timeoutMs}ms`
  const limitMs = timeoutMs + graceMs
  try {
    switch (input.op) {
      case "get":
        return toOutcome(
          input,
          await sendRequest(agent, base, "GET", target, limitMs, undefined, { Accept: "application/json" })
        )
      case "set": {
        const path = own ? target : `${target}&previous=true`
        return toOutcome(input, await sendRequest(agent, base, "PUT", path, limitMs, input.value, guard))
      }
      case "delete":
        return toOutcome(input, await sendRequest(agent, base, "DELETE", target, limitMs, undefined, guard))
    }
  } catch (error) {
    const code = error instanceof Unanswered ? error.code : String(error)
    const unsent = error instanceof Unanswered && error.unsent
    return { _tag: unsent || input.op === "get" ? "Refused" : "Unknown", code }
  }
}

const makeName = ({ round = 1 }: Workload, number: number): string => `${round}-${node}-${number}`

const makeRandom = ({ round = 1, seed }: Workload, number: number): Prng =>
  makePrng(seed * 1_000_003 + round * 10_007 + node * 1009 + number)

/** A client that makes one call at a time. */
class Client {
  private readonly name: string
  private readonly random: Prng
  private readonly workload: Workload
  private readonly agent = new Agent({ keepAlive: true, maxSockets: 1 })
  private readonly known = new Map<string, number>()
  private serial = 0

  constructor(workload: Workload, number: number) {
    this.workload = workload
    this.name = makeName(workload, number)
    this.random = makeRandom(workload, number)
  }

  async run(slot: () => Promise<void>): Promise<void> {
    while (true) {
      await slot()
      if (isStopped) break
      const base = http
      if (base === null) {
        await sleep(20)
        continue
      }
      const input = this.draw()
      const called = nowMicros()
      const outcome = await call(this.agent, base, input, this.workload.timeoutMs)
      recorded.push({ client: this.name, node, input, called, returned: nowMicros(), outcome })
      if (outcome._tag === "Answered") this.learn(input.key, outcome.output)
      else await sleep(outcome._tag === "Refused" ? 100 : 20)
    }
    this.agent.destroy()
  }

  private learn(key: string, output: EntryOutput): void {
    if (key.startsWith("own/")) return
    if (output._tag === "Read") this.known.set(key, output.entry?.modRevision ?? 0)
    if (output._tag === "Set") this.known.set(key, output.revision)
    if (output._tag === "CompareFailed") this.known.set(key, output.current?.modRevision ?? 0)
  }

  private draw(): EntryInput {
    const { random } = this
    const value = `${this.name}.${++this.serial}`.padEnd(48, ".")
    if (!random.chance(this.workload.shared)) {
      const prefix = this.serial % keepOneIn === 0 ? "own/kept/" : roundPrefix(this.workload.round ?? 1)
      return { op: "set", key: `${prefix}${this.name}/${this.serial}`, value, ifRevision: null }
    }
    const key = `e${epoch}/k${random.int(1, sharedKeys)}`
    const kind = random.next()
    if (kind < 0.45) return { op: "get", key }
    if (kind < 0.7) return { op: "set", key, value, ifRevision: null }
    if (kind < 0.93) return { op: "set", key, value, ifRevision: this.known.get(key) ?? 0 }
    return { op: "delete", key, ifRevision: null }
  }
}

/** Reads need slots too. */
const callsPerWrite = ({ shared }: Workload): number => 1 / (1 - shared * 0.45)

/** Spaces the calls, so that a node's clients together do not exceed the target rate. */
const pace = (workload: Workload): () => Promise<void> => {
  const everyMs = 1000 / (workload.writesPerSecond * callsPerWrite(workload))
  let next = performance.now()
  return async () => {
    const now = performance.now()
    // Slots that were missed while the node was down are dropped.
    next = Math.max(next + everyMs, now - 200)
    if (next > now) await sleep(next - now)
  }
}

const load = async (workload: Workload): Promise<void> => {
  isStopped = false
  const slot = pace(workload)
  const clients = Array.from({ length: workload.clients }, (_, number) => new Client(workload, number))
  const holders = Array.from({ length: workload.holders ?? 0 }, (_, number) => {
    const report = (held: HeldKey) => send({ _tag: "Held", ...held })
    return hold(makeName(workload, number), makeRandom(workload, 500 + number), () => http, () => isStopped, report)
  })
  await Promise.all([...clients.map((client) => client.run(slot)), ...holders])
  flush()
  send({ _tag: "LoadStopped" })
}

/** Writes one bulk value. Returns true if it was acknowledged. */
const put = async (key: string, value: Buffer): Promise<boolean> => {
  try {
    if (http === null) throw new Unanswered(true, "no node")
    const { status } = await sendRequest(
      keepAlive,
      http,
      "PUT",
      `/v1/kv/${encodeURIComponent(key)}?timeout=30s`,
      35_000,
      value
    )
    return status === 200
  } catch {
    return false
  }
}

const keepAlive = new Agent({ keepAlive: true })
const forwardingAgent = new Agent({ keepAlive: false })

const forward = async ({ body, id, method, path }: Extract<ToClients, { readonly _tag: "Request" }>): Promise<void> => {
  const headers: Record<string, string> = body === undefined ? {} : { "Content-Type": "application/json" }
  try {
    if (http === null) throw new Unanswered(true, "no node")
    const reply = await sendRequest(forwardingAgent, http, method, path, 10_000, body, headers)
    send({ _tag: "Reply", id, status: reply.status, body: reply.body })
  } catch (error) {
    send({ _tag: "Reply", id, status: 0, body: String(error) })
  }
}

process.on("message", (message: ToClients) => {
  switch (message._tag) {
    case "Address":
      return void (http = message.http)
    case "Epoch":
      return void (epoch = message.epoch)
    case "Load":
      return void load(message.workload)
    case "StopLoad":
      return void (isStopped = true)
    case "Fill":
      return void fill(message.keys, message.bytes, put).then((failed) => send({ _tag: "Filled", failed }))
    case "Request":
      return void forward(message)
    case "Watch":
      return void watch(() => http, (seen) => send({ _tag: "Seen", ...seen }))
  }
})
process.on("disconnect", () => process.exit())
setInterval(flush, flushMs)
