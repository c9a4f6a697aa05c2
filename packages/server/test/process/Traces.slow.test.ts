import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { randomBytes } from "node:crypto"
import { type Collector, startCollector } from "./Collector.ts"
import { startCluster, type TestCluster } from "./TestCluster.ts"
import { eventually, type NodeProcess, patience, temporaryDirectory, testLimitMs } from "./TestNode.ts"

const parentId = "00f067aa0ba902b7"
const env = {
  OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
  OTEL_BSP_SCHEDULE_DELAY: "20",
  OTEL_BSP_MAX_QUEUE_SIZE: "64"
}

/** Sends a request in a new trace. Returns the trace's id if the request succeeds. */
const send = (node: NodeProcess, line: string, body?: string, flags = "01"): Effect.Effect<string | undefined> =>
  Effect.promise(async () => {
    const [method = "", path = ""] = line.split(" ")
    const traceId = randomBytes(16).toString("hex")
    const headers = { traceparent: `00-${traceId}-${parentId}-${flags}`, "content-type": "application/json" }
    const reply = await fetch(node.ready.http + path, { method, headers, body: body ?? null })
    await reply.text()
    return reply.ok ? traceId : undefined
  })

/** Calls a follower until a trace leads from `root` to the leader's log and commit. The leader may change meanwhile. */
const reachesLeader = (
  cluster: TestCluster,
  collector: Collector,
  root: string,
  call: (follower: NodeProcess) => Effect.Effect<string | undefined>
) => {
  const sent: Array<{ readonly traceId: string; readonly path: string; readonly leader: string }> = []
  const attempt = Effect.gen(function*() {
    const leader = yield* cluster.leader
    const [id, follower] = [...cluster.nodes].find(([other]) => other !== leader)!
    const traceId = yield* call(follower)
    const path = `${root}@${id} > distkv.write@${id} > distkv.forward@${id} > distkv.propose@${leader}`
    if (traceId !== undefined) sent.push({ traceId, path, leader })
    return sent.find((one) => {
      const paths = collector.pathsBelow(one.traceId, parentId)
      return ["log", "commit", "apply"].every((step) => paths.includes(`${one.path} > distkv.${step}@${one.leader}`))
    })?.traceId
  })
  return eventually(root, patience, attempt, () => collector.pathsBelow(sent[0]?.traceId ?? "", parentId).join("\n"))
}

it.live(
  "three nodes send one trace for a write, and serve on when their collector hangs",
  () =>
    Effect.gen(function*() {
      const collector = yield* startCollector
      const flags = ["--otlp-endpoint", collector.url, "--trace-sample", "0", "--log-level", "debug"]
      const cluster = yield* startCluster(yield* temporaryDirectory, ["n1", "n2", "n3"], { flags, env })
      const n1 = cluster.nodes.get("n1")!
      const put = (node: NodeProcess, sampled?: string) => send(node, "PUT /v1/kv/secret-key", "secret-value", sampled)
      const unsampled = yield* eventually("a write", patience, put(n1, "00"))

      const traceId = yield* reachesLeader(cluster, collector, "PUT /v1/kv/:key", put)
      const log = () => Array.from(cluster.nodes.values(), (node) => node.stderr()).join("")
      yield* eventually(
        "the trace's log line",
        patience,
        Effect.sync(() => new RegExp(`node=n\\d trace_id=${traceId}`).exec(log()) ?? undefined)
      )
      yield* reachesLeader(cluster, collector, "DELETE /v1/kv", (node) => send(node, "DELETE /v1/kv?prefix=secret"))
      assert.isEmpty(collector.spans.filter((span) => span.traceId === unsampled || span.parentSpanId === undefined))
      assert.notInclude(JSON.stringify(collector.requests) + log(), "secret")

      collector.answer = "hang"
      yield* eventually(
        "dropped spans",
        patience,
        Effect.map(put(n1), () => /dropping spans/.exec(n1.stderr()) ?? undefined)
      )
      yield* eventually("a write", patience, put(n1))
      yield* n1.signal("SIGTERM")
      assert.strictEqual((yield* n1.ended).status, 0)
    }),
  testLimitMs
)
