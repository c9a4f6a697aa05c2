/** The page of metrics, from what the server writes for a node that has all of them. */
import { DistKv, DistKvLayer } from "@distkv/core"
import { DistKvPersistedQueue } from "@distkv/effect"
import { Effect, Layer, Schema } from "effect"
import { PersistedQueue } from "effect/persistence"
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { load, packages } from "./Definitions.ts"
import { code, page, table } from "./Markdown.ts"

/** An object whose other fields are all 1, since a metric without a value is left out. */
const fill = (fields: object = {}): object => new Proxy(fields, { get: (known, name) => Reflect.get(known, name) ?? 1 })

const scrapeNode = async (): Promise<string> => {
  const { render } = await load<{ render: (...parts: Array<object>) => string }>(
    "server/src/http/metrics/Prometheus.ts"
  )
  const peers = [fill({ id: "n2" })]
  const replica = fill({ missing: [], otherClusters: [] })
  return render(
    fill({
      nodeId: "n1",
      clusterId: "c",
      members: peers,
      ready: { member: true },
      replica,
      backup: fill(),
      redis: fill({ findings: [], counters: fill() })
    }),
    fill({ peers, store: fill(), overloadedBy: { load: 1 } }),
    fill({ outcomes: [["get", [["ok", 1]]]], durations: [["get", fill({ buckets: [] })]] }),
    fill({ loopDelaySeconds: [["0.5", 1]], tls: fill(), tokens: [fill()] }),
    { read: fill({ buckets: [] }), write: fill({ buckets: [] }) }
  )
}

const scrapeWorkflows = async (): Promise<string> => {
  type Scrape = (caller: object, query: Map<string, string>) => Effect.Effect<{ readonly body: string }>
  const { calls } = await load<{ calls: { metrics: Scrape } }>("server/src/http/inspection/Calls.ts")
  return await Effect.gen(function*() {
    yield* (yield* PersistedQueue.make({ name: "mails", schema: Schema.String })).offer("hello")
    const schedule = { name: "report", pattern: "0 0 * * *", timeZone: "UTC", missed: "run", last: 0, gaps: [] }
    yield* DistKv.use((kv) => kv.set("cron/report", JSON.stringify(schedule)))
    return (yield* calls.metrics({ kv: yield* DistKv }, new Map())).body
  }).pipe(Effect.provide(Layer.provideMerge(DistKvPersistedQueue.layer(), DistKvLayer.memory)), Effect.runPromise)
}

const checkComplete = (scraped: string): void => {
  for (const file of globSync(join(packages, "server/src/http/metrics/*.ts"))) {
    for (const [, name] of readFileSync(file, "utf8").matchAll(/\bout\.\w+\(\s*"(\w+)"/g)) {
      if (!scraped.includes(`_${name} `)) throw new Error(`${name} needs a value in ${import.meta.filename}`)
    }
  }
}

const listMetrics = (scraped: string): string =>
  table(
    ["metric", "type", "labels", "meaning"],
    Array.from(
      scraped.matchAll(/^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)\n(.*)/gm),
      ([, name, help = "", type = "", sample = ""]) => {
        const labels = sample.match(/\w+(?==")/g) ?? []
        return [code(name), type, labels.map(code).join(", "), help]
      }
    ).toSorted(([a = ""], [b = ""]) => a < b ? -1 : 1)
  )

export const renderMetrics = async (): Promise<string> => {
  const node = await scrapeNode()
  checkComplete(node)
  return page("Metrics", [
    "These are all Prometheus metrics of a node. Times are in seconds, and sizes in bytes. A metric that does not apply " +
    "is left out, such as those of TLS on a node without it. [Monitoring](../operations/monitoring.md) says how to " +
    "scrape them, and which matter most.",
    "## GET /metrics",
    listMetrics(node),
    "## GET /metrics/workflows",
    listMetrics(await scrapeWorkflows()),
    "## In a service",
    '`kv.metrics({ format: "prometheus" })` has both lists, except for the metrics of the process, the HTTP server and ' +
    "workflows. It adds the gauge `distkv_jobs_readable`, which is 0 if queues and schedules could not be read."
  ])
}
