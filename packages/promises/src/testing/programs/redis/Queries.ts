/** What the end of a run must know about the Redis keys: their TTLs, and the jobs of queues. */
import { encodeReply, parseReply, type RedisReplica, type Reply } from "@distkv/redis/internal/testing"
import type { Expiry } from "@distkv/simulator/internal/explore"
import { Effect } from "effect"
import { acceptClient } from "./MemoryClient.ts"

const databases = Array.from({ length: 16 }, (_, i) => `${i}`)
const retryMs = 1000

/** Sends requests on a connection of their own. Gives fewer replies if that closes. */
const send = (replica: RedisReplica, requests: ReadonlyArray<Array<string>>): Effect.Effect<ReadonlyArray<Reply>> =>
  Effect.flatMap(Effect.context(), (context) =>
    Effect.callback((resume) => {
      const chunks: Array<Buffer> = []
      const later = (task: () => void): void => {
        Effect.runForkWith(context)(Effect.andThen(Effect.yieldNow, Effect.sync(task)))
      }
      const finish = (): void => {
        const [output, replies] = [Buffer.concat(chunks), [] as Array<Reply>]
        for (let next, at = 0; (next = parseReply(output, at)) !== undefined; at = next.end) replies.push(next.reply)
        resume(Effect.succeed(replies))
      }
      const connection = acceptClient(replica, later, (chunk) => void (chunk ? chunks.push(chunk) : later(finish)))
      connection?.receive(Buffer.from(requests.map((request) => encodeReply(request, 2)).join(""), "latin1"))
      connection?.endInput()
    }))

/** Makes each request in its database, and tries until all are answered. */
const ask = Effect.fnUntraced(function*(
  replica: RedisReplica,
  requests: ReadonlyArray<readonly [database: string, ...words: Array<string>]>
): Effect.fn.Return<ReadonlyArray<Reply>> {
  const pairs = requests.flatMap(([database, ...words]) => [["SELECT", database], words])
  while (true) {
    const replies = yield* send(replica, pairs)
    if (replies.length === pairs.length) return replies.filter((_, i) => i % 2 === 1)
    yield* Effect.sleep(retryMs)
  }
})

type Key = readonly [database: string, name: string]

const listKeys = (replica: RedisReplica): Effect.Effect<ReadonlyArray<Key>> =>
  Effect.map(
    ask(replica, databases.map((database) => [database, "KEYS", "*"])),
    (lists) => lists.flatMap((names, i) => [names].flat().map((name): Key => [`${i}`, name as string]))
  )

export const listExpiries = Effect.fnUntraced(function*(
  replica: RedisReplica
): Effect.fn.Return<ReadonlyArray<Expiry>> {
  const keys = yield* listKeys(replica)
  const ttls = yield* ask(replica, keys.map(([database, name]) => [database, "PTTL", name]))
  return keys.map(([, name], i) => ({ ms: Number(ttls[i]), text: `the Redis key ${name} expires` }))
    .filter(({ ms }) => ms >= 0)
})

/** BullMQ and Bull keep a queue's jobs in these keys, beside a counter `id`. An empty one does not exist. */
const [running, waiting] = [["active"], ["wait", "prioritized"]]

/** A job whose worker has crashed stays active until another worker has noticed, and then runs again. */
export const hasDueJobs = (replica: RedisReplica): Effect.Effect<boolean> =>
  Effect.map(listKeys(replica), (keys) => {
    const all = new Set(keys.map((key) => key.join()))
    const states = replica.countWorkers() > 0 ? [...running, ...waiting] : running
    return [...all].some((key) => key.endsWith(":id") && states.some((state) => all.has(key.slice(0, -2) + state)))
  })
