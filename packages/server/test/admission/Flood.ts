/** The requests with which one caller strains a route, and the connections that send them and never read. */
import { Effect, type Scope } from "effect"
import { connect } from "node:net"
import type { Route } from "../../src/http/serving/Route.ts"
import type { Sample } from "../access/Samples.ts"
import { head } from "../http/RawClient.ts"

export interface Size {
  /** The connections for each kind of request. */
  readonly connections: number
  /** The requests that each connection sends at once, if their bodies are small. */
  readonly pipelined: number
}

/** The bytes of one connection. */
type Burst = ReadonlyArray<string | Buffer>

const fill = (text: string): string => text.replaceAll("AREA", "in").replaceAll("LEASE", "1").replaceAll("SESSION", "1")

const withQuery = (target: string, query: string): string => `${target}${target.includes("?") ? "&" : "?"}${query}`

/** The most costly bodies of a size: deep, with many values, and with many names. */
const costlyBodies = (bytes: number): ReadonlyArray<string> => {
  const list = (item: (i: number) => string, itemBytes: number) =>
    Array.from({ length: Math.floor((bytes - 20) / (itemBytes + 1)) }, (_, i) => item(i)).join()
  return [
    "[".repeat(bytes / 2) + "]".repeat(bytes / 2),
    `{"then":[${list(() => '{"list":{}}', 11)}]}`,
    `{${list((i) => `"${String(i).padStart(7, "0")}":""`, 12)}}`
  ]
}

const cached = new Map<number, ReadonlyArray<Buffer>>()

/** Valid requests that are expensive to answer, and that the samples of rights do not have. */
const heavy: Readonly<Record<string, ReadonlyArray<Sample>>> = {
  "GET /v1/watch": [
    { needs: "read", target: "/v1/watch?prefix=in/&initial=true&progress=1ms" },
    { needs: "read", target: "/v1/watch?prefix=in/&sinceRevision=2&previous=true" }
  ],
  "POST /v1/watch": [{ key: "in/k", initial: true }, { key: "in/none", progress: "1ms" }].map((watch) => ({
    needs: "read",
    body: { watches: Array.from({ length: 64 }, (_, i) => ({ id: `${i}`, ...watch })) }
  })),
  "POST /v1/txn": [{ needs: "read", body: { then: [{ get: { key: "in/k" } }, { list: { prefix: "in/" } }] } }]
}

/** One burst for each way to strain a route. Everything follows from its row and its samples. */
export const burstsFor = (
  line: string,
  route: Route,
  samples: ReadonlyArray<Sample>,
  token: string | null,
  { pipelined }: Size
): ReadonlyArray<Burst> => {
  const [method = "", path = ""] = line.split(" ")
  const start = ({ headers = {}, target = path }: Sample, bytes: number | null, query?: string): string =>
    head(`${method} ${fill(query === undefined ? target : withQuery(target, query))}`, [
      ...token === null ? [] : [`Authorization: Bearer ${token}`],
      ...Object.entries(headers).map(([name, value]) => `${name}: ${value}`),
      ...bytes === null ? [] : ["Content-Type: application/json", `Content-Length: ${bytes}`]
    ])
  const narrow = samples.filter(({ isWide }) => isWide !== true)
  const allowed = narrow.length > 0 ? narrow : samples
  // Samples with the same headers differ only in how they name their keys.
  const different = [...new Map(allowed.toReversed().map((one) => [JSON.stringify(one.headers), one])).values()]
  const valid = [...different, ...heavy[line] ?? []].flatMap((sample): ReadonlyArray<Burst> => {
    const body = sample.body === undefined ? "" : fill(JSON.stringify(sample.body))
    const request = (
      query?: string
    ) => [(start(sample, body === "" ? null : body.length, query) + body).repeat(pipelined)]
    return method === "GET" ? [request(), request("minRevision=999999999&timeout=60s")] : [request()]
  })
  const [first] = allowed
  const limit = route.maxBodyBytes === "value" ? 1024 * 1024 : route.maxBodyBytes
  if (!cached.has(limit)) cached.set(limit, costlyBodies(limit).map((text) => Buffer.from(text.padEnd(limit))))
  const bodies = cached.get(limit)!
  const unfinished = [start(first!, limit), bodies[0]!.subarray(1)]
  if (route.maxJsonValues === null) return [...valid, unfinished]
  const padded = Buffer.from(fill(JSON.stringify(first!.body ?? {})).padEnd(limit))
  return [...valid, unfinished, ...[padded, ...bodies].map((body) => [start(first!, limit), body])]
}

/** A single shared stream, since the watches of pipelined ones do not begin. */
export const openWatches = (token: string, count: number): Burst => {
  const watches = Array.from({ length: count }, (_, i) => ({ id: `${i}`, key: "in/none", progress: "1ms" }))
  const body = JSON.stringify({ watches })
  const content = ["Content-Type: application/json", `Content-Length: ${body.length}`]
  return [head("POST /v1/watch", [`Authorization: Bearer ${token}`, ...content]), body]
}

/** Opens the connections, and sends on all of them at once. They are closed with the scope. */
export const flood = (
  port: number,
  bursts: ReadonlyArray<Burst>,
  size: Size
): Effect.Effect<void, never, Scope.Scope> =>
  Effect.gen(function*() {
    const all = bursts.flatMap((burst) => Array.from({ length: size.connections }, () => burst))
    const sockets = yield* Effect.forEach(all, () =>
      Effect.acquireRelease(
        Effect.callback<ReturnType<typeof connect>>((resume) => {
          // The node may cut any of them off.
          const socket = connect({ host: "127.0.0.1", port }).pause().on("error", () => undefined)
          for (const event of ["connect", "close"]) socket.once(event, () => resume(Effect.succeed(socket)))
        }),
        (socket) => Effect.sync(() => void socket.destroy())
      ), { concurrency: 64 })
    sockets.forEach((socket, i) => all[i]!.forEach((part) => void socket.write(part)))
  })
