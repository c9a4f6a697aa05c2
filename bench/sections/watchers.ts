/** The time until a write reaches many watchers, compared with etcd's gateway. */
import { encryption } from "@distkv/transport-ssh"
import { etcd, type EtcdCluster } from "../clusters/EtcdCluster.ts"
import { type Servers, servers } from "../clusters/Servers.ts"
import { type Cluster, type Contender, writesBy } from "../Contender.ts"
import { histogram, record, summarizeLatency } from "../load/Percentiles.ts"
import { makeWatchable, type Watchable, Watchers } from "../load/Watchers.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { makePlan } from "../Rounds.ts"
import { defineComparison, type Section } from "../Section.ts"

const watchedKey = "watched"

const base64 = (text: string) => Buffer.from(text).toString("base64")

/** A server whose key is watched and written. */
interface Subject extends Watchable {
  /** Returns true if the write succeeded. */
  readonly write: (value: string) => Promise<boolean>
}

const send = async (url: string, init: RequestInit): Promise<boolean> => {
  try {
    const answer = await fetch(url, init)
    await answer.arrayBuffer()
    return answer.ok
  } catch (error) {
    console.error(`${url}: ${String(error)}`)
    return false
  }
}

const ours = (cluster: Servers): Subject => ({
  ...makeWatchable(cluster),
  write: (value) => send(`http://${cluster.addresses("leader")[0]}/v1/kv/${watchedKey}`, { method: "PUT", body: value })
})

const theirs = (cluster: EtcdCluster): Subject => ({
  addresses: () => cluster.endpoints("all"),
  request: (host, key) => {
    const body = JSON.stringify({ create_request: { key: base64(key) } })
    return `POST /v3/watch HTTP/1.1\r\nHost: ${host}\r\nContent-Type: application/json\r\n` +
      `Content-Length: ${body.length}\r\n\r\n${body}`
  },
  begun: `"created":true`,
  write: (value) =>
    send(`http://${cluster.endpoints("leader")[0]}/v3/kv/put`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ key: base64(watchedKey), value: base64(value) })
    })
})

/** Digits at the start of each value, which tell the writes apart. Their number is a multiple of 3, for base64. */
const digits = 12
let writes = 0

/** Writes one value after the other, each when all watchers have seen the one before. */
const makeContender = (
  name: string,
  describe: string,
  cluster: Cluster,
  subject: Subject,
  watchers: Watchers,
  keys: ReadonlyArray<string>
): Contender => ({
  name,
  describe,
  clusters: [cluster],
  load: async (level, ms) => {
    await watchers.hold(keys)
    const micros = histogram()
    const began = performance.now()
    let [operations, errors] = [0, 0]
    while (performance.now() - began < ms) {
      await watchers.hold(keys) // opens them again if one was lost
      const number = String(++writes).padStart(digits, "0")
      const asked = performance.now()
      const seen = await watchers.receive(base64(number), () => subject.write(number.padEnd(level.valueBytes, "x")))
      record(micros, performance.now() - asked)
      if (seen) operations++
      else errors++
    }
    return { operations, errors, seconds: (performance.now() - began) / 1000, latency: summarizeLatency(micros) }
  }
})

const opened: Array<Watchers> = []

const makeWatchers = (subject: Subject): Watchers => {
  const watchers = new Watchers(subject)
  opened.push(watchers)
  return watchers
}

const compared = defineComparison(
  "watchers",
  "Watchers",
  "a write that 1,000 watchers on three nodes see, beside etcd's gateway",
  (testbed, options) => {
    const [http, other] = [servers(testbed.makePath("http")), etcd(testbed.makePath("etcd"))]
    const [own, rival] = [ours(http), theirs(other)]
    const [watchers, rivals] = [makeWatchers(own), makeWatchers(rival)]
    const same = Array.from({ length: 1_000 }, () => watchedKey)
    const how = "1,000 HTTP connections to all three nodes"
    return {
      plan: makePlan(options),
      groups: [
        {
          label: "1,000 seeing",
          level: writesBy(same.length),
          contenders: [
            makeContender("http", `distkv, three servers over SSH, on disk, ${how}`, http, own, watchers, same),
            makeContender("etcd's gateway", `three etcd nodes, ${how} (JSON)`, other, rival, rivals, same)
          ]
        }
      ],
      filled: [],
      chooseRival: () => "etcd's gateway",
      axis: "load",
      conclude: (measurements) => ({ tables: [compareWithTargets("watchers", encryption, measurements)] }),
      notes: [
        "1,000 seeing: a call is a write, and ends when the last watcher has received it; then the next begins",
        "ratio: to etcd's gateway"
      ]
    }
  }
)

export const watchers: Section = {
  ...compared,
  run: async (options) => {
    try {
      await compared.run(options)
    } finally {
      for (const one of opened.splice(0)) one.close()
    }
  }
}
