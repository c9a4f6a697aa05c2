/**
 * Copies the keys of one server to another with ordinary commands, so either can be Redis or distkv. The copy is no
 * snapshot: the source's writers must be stopped.
 */
import type { Bytes } from "../protocol/Bytes.ts"
import { type Reply, ReplyError } from "../protocol/Reply.ts"
import { Client } from "./Client.ts"

/** The keys that are copied at a time, and the elements that one command reads. */
const keyStep = "100"
const elementStep = 500

type CopyValue = (from: Client, to: Client, key: Bytes) => Promise<void>

async function* scan(client: Client, command: ReadonlyArray<Bytes>, count: string): AsyncGenerator<Array<Bytes>> {
  let cursor = "0"
  do {
    const [next, items] = await client.call<[Bytes, Array<Bytes>]>(...command, cursor, "COUNT", count)
    if (items.length > 0) yield items
    cursor = next
  } while (cursor !== "0")
}

const byScan = (read: string, write: string): CopyValue => async (from, to, key) => {
  for await (const items of scan(from, [read, key], String(elementStep))) {
    // `ZADD` takes each score before its member.
    await to.call(write, key, ...write === "ZADD" ? items.reverse() : items)
  }
}

const copyString: CopyValue = async (from, to, key) => {
  const value = await from.call<Bytes | null>("GET", key)
  if (value !== null) await to.call("SET", key, value)
}

const copyList: CopyValue = async (from, to, key) => {
  for (let start = 0;; start += elementStep) {
    const items = await from.call<Array<Bytes>>("LRANGE", key, String(start), String(start + elementStep - 1))
    if (items.length > 0) await to.call("RPUSH", key, ...items)
    if (items.length < elementStep) return
  }
}

const copyStream: CopyValue = async (from, to, key) => {
  const info = await from.call<Array<Reply>>("XINFO", "STREAM", key)
  const field = (name: string): Reply | undefined => info[info.indexOf(name) + 1]
  if (field("groups") !== 0) throw new Error("it has consumer groups, which distkv does not support")
  if (field("length") === 0) await to.call("XADD", key, "MAXLEN", "0", "0-1", "", "")
  for (let last = "-";;) {
    const page = await from.call<Array<[Bytes, Array<Bytes>]>>("XRANGE", key, last, "+", "COUNT", String(elementStep))
    await Promise.all(page.filter(([id]) => id !== last).map(([id, fields]) => to.call("XADD", key, id, ...fields)))
    if (page.length < elementStep) break
    last = page.at(-1)![0]
  }
  await to.call("XSETID", key, field("last-generated-id") as Bytes)
}

const copiers: Readonly<Record<string, CopyValue>> = {
  string: copyString,
  list: copyList,
  hash: byScan("HSCAN", "HSET"),
  set: byScan("SSCAN", "SADD"),
  zset: byScan("ZSCAN", "ZADD"),
  stream: copyStream
}

/** The key's deadline; -1 if it has none, and -2 if it is gone. Servers before Redis 7 tell only the time left. */
const readDeadline = (from: Client, key: Bytes): Promise<number> =>
  from.call<number>("PEXPIRETIME", key).catch(async (error: unknown) => {
    if (!(error instanceof ReplyError)) throw error
    const leftMs = Number(await from.call<number | bigint>("PTTL", key))
    return leftMs < 0 ? leftMs : Date.now() + leftMs
  })

const copyKey = async (from: Client, to: Client, key: Bytes): Promise<void> => {
  try {
    const { text: type } = await from.call<{ kind: "status"; text: Bytes }>("TYPE", key)
    if (type === "none") return
    if (copiers[type] === undefined) throw new Error(`distkv does not support its type ${type}`)
    // A scan may return a key twice.
    await Promise.all([to.call("DEL", key), copiers[type](from, to, key)])
    const deadline = await readDeadline(from, key)
    if (deadline !== -1) await to.call("PEXPIREAT", key, String(deadline))
  } catch (cause) {
    const name = JSON.stringify(Buffer.from(key.slice(0, 200), "latin1").toString())
    throw new Error(`the copy is incomplete, and has stopped at the key ${name}: ${(cause as Error).message}`, {
      cause
    })
  }
}

const listDatabases = async (client: Client): Promise<ReadonlyArray<string>> =>
  Array.from((await client.call<Bytes>("INFO", "keyspace")).matchAll(/^db(\d+):keys=[1-9]/gm), ([, number]) => number!)

/**
 * Copies all databases, or only one if a URL names it, and returns the number of keys. It writes nothing unless the
 * target's databases are empty, which also keeps it from copying a database onto itself.
 */
export const copyKeys = async (source: URL, target: URL, ca?: Buffer): Promise<number> => {
  const [from, to] = [new Client(source, ca), new Client(target, ca)]
  const countKeys = async (database: string): Promise<number> => {
    await to.call("SELECT", database)
    return await to.call<number>("DBSIZE")
  }
  try {
    await Promise.all([from.logIn(), to.logIn()])
    const [first, second] = [source.pathname.slice(1), target.pathname.slice(1)]
    const pairs = first === "" && second === ""
      ? (await listDatabases(from)).map((database) => [database, database] as const)
      : [[first || "0", second || "0"] as const]
    for (const [, database] of pairs) {
      if (await countKeys(database) === 0) continue
      throw new Error(`database ${database} of ${target.host} has keys: empty it with FLUSHDB, or choose another one`)
    }
    let copied = 0
    for (const [own, other] of pairs) {
      await Promise.all([from.call("SELECT", own), to.call("SELECT", other)])
      for await (const keys of scan(from, ["SCAN"], keyStep)) {
        await Promise.all(Array.from(new Set(keys), (key) => copyKey(from, to, key)))
      }
      copied += await countKeys(other)
    }
    return copied
  } finally {
    from.close()
    to.close()
  }
}
