/** The memory of a million keys that expire in the same second, and the time to delete them. */
import { maximum, readMemory } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { readGauges } from "../clusters/Metrics.ts"
import { type Servers, servers } from "../clusters/Servers.ts"
import { formatKey } from "../load/Callers.ts"
import type { Options } from "../Options.ts"
import { reporter } from "../report/Report.ts"
import { median, whole } from "../report/Summary.ts"
import { type Testbed, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"

const value = Buffer.alloc(100).toString("base64")
const keysPerTxn = 128
const limitMs = 600_000

const call = async (cluster: Servers, path: string, txn?: unknown): Promise<unknown> => {
  const post = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(txn) }
  const answer = await fetch(`http://${cluster.addresses("leader")[0]}${path}`, txn === undefined ? {} : post)
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`)
  return answer.json()
}

/** Writes the keys, to expire at `endAt` if that is given. Returns the leader's memory without mapped files, in MB. */
const fill = async (cluster: Servers, keys: number, endAt?: number): Promise<number> => {
  let next = 0
  const writer = async () => {
    while (next < keys) {
      const ttl = endAt === undefined ? undefined : Math.ceil(endAt - performance.now())
      if (ttl !== undefined && ttl < 1) throw new Error("ttl: the first keys expired before all were written")
      const length = Math.min(keysPerTxn, keys - next)
      const then = Array.from({ length }, () => ({ set: { key: formatKey(next++), value, ttl } }))
      await call(cluster, "/v1/txn", { then })
    }
  }
  await Promise.all(Array.from({ length: 4 }, writer))
  return readMemory(cluster.processes()[0]?.pid ?? 0).anonymous / 1e6
}

/** Writes one key again and again until it is the only one. Returns the milliseconds of each write. */
const writeUntilEnded = async (cluster: Servers): Promise<ReadonlyArray<number>> => {
  const times: Array<number> = []
  for (const deadline = performance.now() + limitMs; performance.now() < deadline; await sleep(20)) {
    const began = performance.now()
    await call(cluster, "/v1/txn", { then: [{ set: { key: "a", value } }] })
    times.push(performance.now() - began)
    // Counting a million keys would cost more than deleting them.
    if ((await readGauges(cluster))("ttl_keys") > 0) continue
    const { count } = await call(cluster, "/v1/kv?count=true&limit=1") as { count: number }
    if (count === 1) return times
  }
  throw new Error(`ttl: keys are left ${limitMs / 1000} s after their expiry`)
}

const readTerm = async (cluster: Servers) => Number((await call(cluster, "/v1/cluster") as { term: string }).term)

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  const keys = options.keys?.[0] ?? (options.quick ? 5_000 : 1_000_000)
  const { print, save } = reporter("ttl", ttl.title, options)
  const [plain, timed] = [servers(testbed.makePath("no-ttl")), servers(testbed.makePath("ttl"))]
  await testbed.start([plain])
  const began = performance.now()
  const plainMb = await fill(plain, keys)
  const fillMs = performance.now() - began
  await testbed.start([timed])
  await testbed.wake([timed])
  const endAt = performance.now() + 4 * fillMs + 2000
  const timedMb = await fill(timed, keys, endAt)
  const term = await readTerm(timed)
  await sleep(Math.max(0, endAt - performance.now()))
  const writes = await writeUntilEnded(timed)
  const seconds = (performance.now() - endAt) / 1000
  const elections = await readTerm(timed) - term
  print(save({
    notes: [`${whole(keys)} keys of 100 bytes on three servers; all expire in the same second`],
    tables: [{
      title: ttl.title,
      heads: ["", "measured"],
      rows: [
        ["the leader's memory without mapped files, keys without a ttl", `${whole(plainMb)} MB`],
        ["the same, keys with a ttl", `${whole(timedMb)} MB`],
        ["from their expiry until the last one is deleted", `${seconds.toFixed(1)} s`],
        ["another write meanwhile: median, longest", `${whole(median(writes))}, ${whole(maximum(writes))} ms`],
        ["elections meanwhile", whole(elections)]
      ]
    }],
    charts: [],
    raw: { keys, plainMb, timedMb, seconds, elections, writes }
  }))
}

export const ttl: Section = {
  name: "ttl",
  title: "Keys with a time to live",
  about: "memory of a million keys with a time to live, and how fast they are deleted",
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}
