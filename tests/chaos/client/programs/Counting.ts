/** Counts through a service's own node: by direct calls, over HTTP, and over the Redis protocol. */
import type { DistKv } from "distkv"
import { Effect } from "effect"
import { once } from "node:events"
import { readFileSync } from "node:fs"
import { createConnection } from "node:net"
import { join } from "node:path"
import { createInterface } from "node:readline"
import type { Counter } from "./Record.ts"
import { check, prefix, record, repeatStep, timeCall } from "./Recorder.ts"
import { dataDir, http } from "./ServiceNode.ts"

export interface Way {
  readonly name: "embedded" | "http" | "redis"
  /** Raises the key's number by one, without a guard, so that a repeated write shows. */
  readonly raise: (key: string) => Effect.Effect<unknown, unknown>
  readonly read: (key: string) => Effect.Effect<number, unknown>
}

const attempt = <A>(act: () => Promise<A>): Effect.Effect<A, unknown> =>
  Effect.tryPromise({ try: act, catch: (error) => error })

export const callDirectly = (kv: DistKv["Service"]): Way => ({
  name: "embedded",
  raise: (key) => kv.set(key, "x"),
  read: (key) => Effect.map(kv.get(key), ({ version }) => version)
})

export const callOverHttp = (): Way => {
  const headers = { authorization: `Bearer ${readFileSync(join(dataDir, "operator.token"), "utf8").trim()}` }
  const send = async (key: string, init: RequestInit): Promise<Headers> => {
    const reply = await fetch(`${http}/v1/kv/${key}`, { ...init, headers })
    const text = await reply.text()
    if (!reply.ok) throw new Error(`${reply.status} ${text}`)
    return reply.headers
  }
  return {
    name: "http",
    raise: (key) => attempt(() => send(key, { method: "PUT", body: "x" })),
    read: (key) => attempt(async () => Number((await send(key, {})).get("distkv-version")))
  }
}

/** One connection that never repeats a command and never reconnects. */
export const callOverRedis = async (): Promise<Way> => {
  const socket = createConnection({ host: "127.0.0.1", port: 6379, noDelay: true })
  await once(socket, "connect")
  const replies = createInterface({ input: socket, crlfDelay: Number.POSITIVE_INFINITY })[Symbol.asyncIterator]()
  const add = (key: string, amount: number): Effect.Effect<number, unknown> =>
    attempt(async () => {
      socket.write(`INCRBY ${key} ${amount}\r\n`)
      const { value = "no reply" } = await replies.next()
      if (!value.startsWith(":")) throw new Error(`INCRBY got ${value}`)
      return Number(value.slice(1))
    })
  return { name: "redis", raise: (key) => add(key, 1), read: (key) => add(key, 0) }
}

/** Reads the number after each write. A failed write may still land, so the next one takes a new key. */
export const runCounting = Effect.fnUntraced(function*({ name, raise, read }: Way) {
  const counters: Array<Counter> = []
  const step = Effect.fnUntraced(function*(turn: number) {
    if (counters.at(-1)?.unknown !== 0) {
      counters.push({ key: `${prefix}${name}/${turn}`, acknowledged: 0, unknown: 0, stored: null })
    }
    const counter = counters.at(-1)!
    yield* Effect.tapError(timeCall(name, raise(counter.key)), () => Effect.sync(() => counter.unknown++))
    counter.acknowledged++
    const found = yield* timeCall(name, read(counter.key))
    check(found === counter.acknowledged, `${counter.key} counts ${found} after ${counter.acknowledged} writes`)
  })
  yield* repeatStep(30, step)
  const used = counters.filter(({ acknowledged }) => acknowledged > 0)
  check(used.length > 0, `no write succeeded: ${name}`)
  for (const counter of used) {
    record.counters.push(counter)
    yield* Effect.ignore(Effect.map(timeCall(name, read(counter.key)), (found) => counter.stored = found))
  }
})
