/** Calls a store with `grpc-js`, and notes the answers as text. */
import * as grpc from "@grpc/grpc-js"
import { loadSync } from "@grpc/proto-loader"
import { createRequire } from "node:module"
import { setTimeout as sleep } from "node:timers/promises"
import type { List, Note } from "../Questions.ts"

/** Any request or reply. Give enums as numbers, since the definitions of `etcd3` rename them. */
export type Message = Readonly<Record<string, unknown>>

const definitions = loadSync(createRequire(import.meta.url).resolve("etcd3/proto/rpc.proto"), {
  keepCase: true,
  longs: String
})

const findMethod = (name: string): grpc.MethodDefinition<Message, Message> => {
  for (const service of ["KV", "Watch", "Lease", "Cluster", "Maintenance", "Auth"]) {
    const method = (definitions[`etcdserverpb.${service}`] as grpc.ServiceDefinition)[name]
    if (method !== undefined) return method
  }
  throw new Error(`there is no method ${name}`)
}

/** Turns the texts of keys and values into bytes, which `grpc-js` would read as base64. */
const encode = (value: unknown, field = ""): unknown => {
  if (typeof value === "string" && ["key", "range_end", "value"].includes(field)) return Buffer.from(value)
  if (Array.isArray(value)) return value.map((item) => encode(item))
  if (typeof value !== "object" || value === null || Buffer.isBuffer(value)) return value
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, encode(item, name)]))
}

const isDefault = (value: unknown): boolean =>
  value === null || value === 0 || value === "0" || value === false || (value as ArrayLike<unknown>).length === 0

/** Leaves out the ids of cluster, member and term, and defaults, which a server may send or not. */
export const format = (value: unknown): string => {
  if (Buffer.isBuffer(value)) {
    return value.length > 40 ? `<${value.length} bytes>` : JSON.stringify(value.toString("latin1"))
  }
  if (Array.isArray(value)) return `[${value.map(format).join(" ")}]`
  if (typeof value !== "object" || value === null) return String(value)
  const fields = Object.entries(value)
    .filter(([name, item]) => !["cluster_id", "member_id", "raft_term"].includes(name) && !isDefault(item))
  return `{${fields.map(([name, item]) => `${name}:${format(item)}`).join(" ")}}`
}

const formatError = ({ code, details }: grpc.ServiceError): string => `${grpc.status[code]} «${details}»`

const listEvents = (message: Message): ReadonlyArray<unknown> => (message["events"] ?? []) as ReadonlyArray<unknown>

/** Sorts by watch and joins successive events, since a server may interleave watches and batch revisions freely. */
const normalize = (messages: ReadonlyArray<Message>): ReadonlyArray<Message> => {
  const id = (message: Message): number => Number(message["watch_id"] ?? 0)
  const joined: Array<Message> = []
  for (const message of messages.toSorted((a, b) => id(a) - id(b))) {
    const last = joined.at(-1)
    const follows = last !== undefined && id(last) === id(message) && listEvents(last).length > 0 &&
      listEvents(message).length > 0 && last["fragment"] !== true
    if (follows) joined[joined.length - 1] = { ...message, events: [...listEvents(last), ...listEvents(message)] }
    else joined.push(message)
  }
  return joined
}

export interface Stream {
  /** Sends a request if there is one, and notes what arrives. `expected` counts events, and messages without any. */
  readonly ask: (question: string, expected: number, request?: Message) => Promise<void>
  readonly end: () => void
}

const limitMs = 10_000
/** The time in which messages beyond the expected ones must show up. */
const quietMs = 250

export class Caller {
  readonly #client: grpc.Client
  readonly #streams: Array<grpc.ClientDuplexStream<Message, Message>> = []
  readonly note: Note

  constructor(address: string, note: Note) {
    const options = { "grpc.max_receive_message_length": -1 }
    this.#client = new grpc.Client(address, grpc.credentials.createInsecure(), options)
    this.note = note
  }

  /** Returns the reply, or the text of the error. */
  call(method: string, request: Message): Promise<Message | string> {
    const { path, requestSerialize, responseDeserialize } = findMethod(method)
    return new Promise((resolve) => {
      this.#client.makeUnaryRequest(path, requestSerialize, responseDeserialize, encode(request) as Message, {
        deadline: Date.now() + limitMs
      }, (error, reply) => resolve(error === null ? reply ?? {} : formatError(error)))
    })
  }

  /** A call that sets the scene, and must succeed. */
  async prepare(method: string, request: Message): Promise<Message> {
    const reply = await this.call(method, request)
    if (typeof reply === "string") throw new Error(`${method} ${format(encode(request))}: ${reply}`)
    return reply
  }

  /** Notes the answer to a call. `view` picks the parts of a reply that can be compared. */
  async ask(question: string, method: string, request: Message, view = (reply: Message): unknown => reply) {
    const reply = await this.call(method, request)
    this.note(question, `${method} ${format(encode(request))}`, typeof reply === "string" ? reply : format(view(reply)))
  }

  open(method: "Watch" | "LeaseKeepAlive"): Stream {
    const { path, requestSerialize, responseDeserialize } = findMethod(method)
    const stream = this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize)
    this.#streams.push(stream)
    const arrived: Array<Message> = []
    let isOver = false
    stream.on("data", (message: Message) => arrived.push(message))
    stream.on("error", (error: grpc.ServiceError) => arrived.push({ error: formatError(error) }))
    stream.on("status", () => isOver = true)
    const count = (): number => arrived.reduce((sum, message) => sum + Math.max(1, listEvents(message).length), 0)
    return {
      ask: async (question, expected, request) => {
        if (request !== undefined) stream.write(encode(request) as Message)
        const deadline = performance.now() + limitMs
        while (count() < expected && !isOver && performance.now() < deadline) await sleep(10)
        await sleep(quietMs)
        const answer = `${format(normalize(arrived.splice(0)))}${isOver ? ", and the stream has ended" : ""}`
        this.note(question, `${method} ${request === undefined ? "listens" : format(encode(request))}`, answer)
      },
      end: () => void stream.end()
    }
  }

  close(): void {
    for (const stream of this.#streams) stream.cancel()
    this.#client.close()
  }
}

export const defineList = (name: string, ask: (caller: Caller) => Promise<void>): List => ({
  name,
  ask: async ({ members: [member] }, note) => {
    const caller = new Caller(member?.address ?? "", note)
    try {
      await ask(caller)
    } finally {
      caller.close()
    }
  }
})

/** Asks one method several questions, in order. */
export const askAll = async (caller: Caller, method: string, questions: Readonly<Record<string, Message>>) => {
  for (const [question, request] of Object.entries(questions)) await caller.ask(question, method, request)
}

/** Puts keys, each in a revision of its own. */
export const fill = async (caller: Caller, ...entries: ReadonlyArray<`${string}=${string}`>): Promise<void> => {
  for (const [key, value] of entries.map((entry) => entry.split("="))) await caller.prepare("Put", { key, value })
}
