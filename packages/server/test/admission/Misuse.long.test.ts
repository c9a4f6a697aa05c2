/**
 * For each route of the table and each call of the frames, a token with the role `read` and a caller without a token
 * misuse the leader of three real nodes. Meanwhile another token is served, the operator revokes the first, the term
 * stays, and memory is bounded.
 *
 * The part `extended-misuse` makes the floods 20 times larger. That needs an idle machine, because a leader that
 * other tests deprive of CPU time rightly hands over.
 */
import { requestNames } from "@distkv/client/internal"
import { isFull } from "@distkv/harness"
import { assert, it } from "@effect/vitest"
import { Array as Arr, Context, Effect, Layer, type Scope } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { resources } from "../../src/http/routes/RouteTable.ts"
import { send, type Sent } from "../access/Guarded.ts"
import { samples } from "../access/Samples.ts"
import { floodFrames } from "../frames/Flood.ts"
import { startCluster } from "../process/TestCluster.ts"
import { eventually, patience, temporaryDirectory, testLimitMs } from "../process/TestNode.ts"
import { burstsFor, flood, openWatches, type Size } from "./Flood.ts"

const MiB = 1024 * 1024
const size: Size = isFull ? { connections: 32, pipelined: 40 } : { connections: 4, pipelined: 16 }
/** The long form's streams take nearly a token's whole quota. */
const watchesOfStream = 2700
const limitMiB = 32
/** The bound of `docs/operations/tuning.md`. The usual floods do not fill the heap, so they get less. */
const boundBytes = ((isFull ? 640 : 512) + 2 * limitMiB + 4 * limitMiB) * MiB
const flags = [
  ["--http-body-memory", `${limitMiB}MiB`, "--http-reply-memory", `${limitMiB}MiB`],
  // The usual test must also pass on a busy machine.
  ["--election-timeout", isFull ? "1s" : "3s", "--heartbeat", "100ms"]
].flat()

/** V8 would let gigabytes of garbage gather on a large machine. With this, a node that holds too much ends. */
const env = { NODE_OPTIONS: "--max-old-space-size=256 --max-semi-space-size=16" }

const large = "x".repeat(MiB - 2)

const makeLeader = Effect.gen(function*() {
  const cluster = yield* startCluster(yield* temporaryDirectory, ["a", "b", "c"], { env, flags })
  const id = yield* cluster.leader
  const url = cluster.nodes.get(id)!.ready.http
  const operator = readFileSync(join(cluster.dirOf(id), "operator.token"), "utf8").trim()
  const ask = (token: string, line: string, sent?: Sent) =>
    Effect.tap(
      send(url, token, line, sent),
      ({ status, text }) => Effect.sync(() => assert.strictEqual(status, 200, `${line}: ${text.slice(0, 300)}`))
    )
  const create = (name: string, role: string, prefixes: ReadonlyArray<string>) =>
    Effect.map(
      ask(operator, "POST /v1/tokens", { body: { name, role, prefixes } }),
      ({ text }): string => JSON.parse(text).token
    )
  const metrics = Effect.map(ask(operator, "GET /metrics"), ({ text }) => (name: string): number => {
    const found = new RegExp(`^${name} (.+)$`, "m").exec(text)
    return found === null ? assert.fail(`there is no metric ${name}`) : Number(found[1])
  })
  yield* ask(operator, "POST /v1/leases", { body: { id: "1", ttl: "1h" } })
  for (const key of ["in/k", "out/k", "election/in/1?lease=1", "lock/in/1?lease=1"]) {
    yield* ask(operator, `PUT /v1/kv/${key}`, { body: large })
  }
  const term = Effect.map(ask(operator, "GET /v1/whoami"), ({ headers }) => headers.get("distkv-term"))
  const other = yield* create("other", "write", ["out/"])
  const port = Number(new URL(url).port)
  return { ask, create, logs: cluster.logs, metrics, operator, other, port, term, firstTerm: yield* term }
})

class Leader extends Context.Service<Leader, Effect.Success<typeof makeLeader>>()("test/Leader") {}

/** A large read, a write, a list and a watch, each within the default timeout. */
const serveOther = Leader.use(({ ask, other }) =>
  Effect.all([
    Effect.map(ask(other, "GET /v1/kv/out/k"), ({ text }) => assert.lengthOf(text, MiB)),
    ask(other, "PUT /v1/kv/out/written", { body: "v" }),
    ask(other, "GET /v1/kv?prefix=out/w"),
    ask(other, "GET /v1/watch?key=out/written&initial=true")
  ], { concurrency: "unbounded", discard: true })
)

const checkMemory = Leader.use(({ metrics }) =>
  Effect.map(metrics, (metric) => {
    assert.isAtMost(metric("distkv_http_body_bytes"), limitMiB * MiB * 3 / 4)
    assert.isAtMost(metric("distkv_http_reply_bytes"), 2 * limitMiB * MiB * 3 / 4)
    assert.isAtMost(metric("process_resident_memory_bytes"), boundBytes)
  })
)

const untilZero = (...names: ReadonlyArray<string>) =>
  Leader.use(({ metrics }) =>
    eventually(
      `${names.join(", ")} are 0`,
      patience,
      // The request for the metrics is in flight itself.
      Effect.map(
        metrics,
        (metric) => names.every((name) => metric(name) === (name.endsWith("in_flight") ? 1 : 0)) || undefined
      )
    )
  )

const routes = [...resources].flatMap(([path, { routes }]) =>
  [...routes].filter(([method]) => method !== "HEAD").map(([method, route]) => ({ line: `${method} ${path}`, route }))
)

/** `strain` gets the port and the tokens of the callers who misuse it. */
const withstand = Effect.fnUntraced(function*(
  name: string,
  strain: (port: number, tokens: ReadonlyArray<string | null>) => Effect.Effect<void, unknown, Leader | Scope.Scope>
) {
  const { ask, create, firstTerm, operator, port, term } = yield* Leader
  const reader = yield* create(name, "read", ["in/", "lock/in/", "election/in/"])
  yield* Effect.scoped(Effect.gen(function*() {
    yield* strain(port, [reader, null])
    for (let round = 0; round < (isFull ? 20 : 2); round++) yield* Effect.andThen(serveOther, checkMemory)
    yield* ask(operator, `DELETE /v1/tokens/${name}`)
    yield* untilZero("distkv_watches")
    yield* checkMemory
  }))
  yield* untilZero("distkv_http_requests_in_flight", "distkv_http_body_bytes", "distkv_http_reply_bytes")
  assert.strictEqual(yield* term, firstTerm)
}, Effect.onError(() => Leader.use(({ logs }) => Effect.logError(logs()))))

/** The usual test strains several calls of the frames at once. */
const frameGroups = Arr.chunksOf(requestNames, isFull ? 1 : 7)

it.layer(Layer.effect(Leader, makeLeader), { excludeTestServices: true, timeout: testLimitMs })(
  "others are served while one caller misuses",
  (it) => {
    routes.forEach(({ line, route }, i) =>
      it.effect(line, () =>
        withstand(
          `reader-${i}`,
          (port, tokens) =>
            flood(port, tokens.flatMap((one) => burstsFor(line, route, samples[line]!, one, size)), size)
        ), testLimitMs)
    )
    it.effect(
      "shared streams whose watches have all begun",
      () =>
        Leader.use(({ metrics }) =>
          withstand("watcher", (port, [token]) =>
            Effect.gen(function*() {
              yield* flood(port, [openWatches(token!, watchesOfStream)], size)
              const all = size.connections * watchesOfStream
              const haveBegun = Effect.map(metrics, (metric) => metric("distkv_watches") === all || undefined)
              yield* eventually(`${all} watches have begun`, patience, Effect.andThen(serveOther, haveBegun))
            }))
        ),
      testLimitMs
    )
    frameGroups.forEach((names, i) =>
      it.effect(
        `the frames of ${names.join(", ")}`,
        () => withstand(`framer-${i}`, (port, tokens) => floodFrames(port, names, tokens, size)),
        testLimitMs
      )
    )
  }
)
