/** A program that calls each route with each of its parameters, by plain `fetch`. */
import { assert, it } from "@effect/vitest"
import { DistKvLayer } from "distkv"
import { HttpServer } from "distkv/server"
import { Effect, Layer, Logger } from "effect"
import { assertMatches } from "./commands/assertMatches.ts"
import recorded from "./recorded/routes.json" with { type: "json" }

interface Request {
  /** Replaces the parameter in the path. */
  readonly at?: string
  readonly query?: Readonly<Record<string, string | number | boolean>>
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | object
  readonly status?: number
}

/** The names of each route's parameters, headers and fields of the body. */
const routes: Record<string, ReadonlyArray<string>> = recorded
const hasTimeout = (route: string): boolean => routes[route]?.includes("timeout") === true

class Caller {
  readonly unused = new Set(
    Object.entries(routes).flatMap(([route, names]) => [route, ...names.map((name) => `${route} ${name}`)])
  )
  token: string | undefined
  private readonly url: string

  constructor(url: string) {
    this.url = url
  }

  async send(
    route: string,
    { at = "", body, headers = {}, query: given, status = 200 }: Request = {}
  ): Promise<Response> {
    const query: NonNullable<Request["query"]> = { ...hasTimeout(route) && { timeout: "30s" }, ...given }
    const isJson = typeof body === "object"
    this.unused.delete(route)
    for (const name of Object.keys({ ...query, ...headers, ...isJson && body })) this.unused.delete(`${route} ${name}`)
    const [method = "", path = ""] = route.split(" ")
    const search = new URLSearchParams(
      Object.entries(query).map(([name, value]): [string, string] => [name, `${value}`])
    )
    const response = await fetch(`${this.url}${path.replace(/\{\w+\}/, at)}?${search.toString()}`, {
      method,
      headers: {
        ...isJson && { "content-type": "application/json" },
        ...this.token !== undefined && { authorization: `Bearer ${this.token}` },
        ...headers
      },
      body: isJson ? JSON.stringify(body) : body ?? null
    })
    if (response.status !== status) assert.fail(`${route}: ${response.status} ${await response.text()}`)
    return response
  }

  async text(route: string, request?: Request): Promise<string> {
    return (await this.send(route, request)).text()
  }

  /** Checks that the JSON of the response has at least `expected`. */
  async json(route: string, request: Request, expected: object): Promise<Record<string, string>> {
    const found = JSON.parse(await this.text(route, request))
    assertMatches(found, expected)
    return found
  }

  /** The header for the first write of a new session. */
  async once(): Promise<Record<string, string>> {
    const { session } = await this.json("POST /v1/sessions", {}, {})
    return { "idempotency-key": `${session}:1` }
  }

  /** Reads a stream until it has delivered `text`. */
  async watch(route: string, request: Request, text: string): Promise<void> {
    let received = ""
    for await (const piece of (await this.send(route, request)).body!.pipeThrough(new TextDecoderStream())) {
      received += piece
      if (received.includes(text)) return
    }
    assert.fail(`${route} ended without ${text}: ${received}`)
  }
}

const callEntries = async (node: Caller): Promise<void> => {
  const { session = "" } = await node.json("POST /v1/sessions", {}, {})
  let sequence = 0
  const once = () => ({ "idempotency-key": `${session}:${++sequence}` })
  const [set, at] = ["PUT /v1/kv/{key}", "k/1"]
  const first = { at, body: "one", query: { ttl: "1h", previous: true }, headers: { ...once(), "if-none-match": "*" } }
  const { revision = "" } = await node.json(set, first, { created: true, previous: null })
  await node.json("GET /v1/cluster/outcome", { query: { session, sequence } }, { outcome: "applied", revision })
  await node.json("POST /v1/leases", { body: { ttl: "1h", id: "7" } }, { id: "7", ttl: 3_600_000 })
  const attach = { at, query: { lease: 7, keepValue: true }, headers: { "if-match": `"${revision}"` } }
  await node.json(set, attach, { created: false })
  await node.json(set, { at, body: "two", query: { keepLease: true } }, { created: false })

  const past = { consistency: "stale", minRevision: revision, atRevision: revision }
  await node.json("GET /v1/kv/{key}", { at, headers: { accept: "application/json" } }, { value: "dHdv", lease: "7" })
  assert.strictEqual(await node.text("GET /v1/kv/{key}", { at, query: past }), "one")
  for (const route of ["GET /v1/kv/{key}", "HEAD /v1/kv/{key}"]) {
    await node.text(route, { at, query: past, headers: { "if-none-match": `"${revision}"` }, status: 304 })
  }
  const entries = ["k/2", "k/3", "k/4", "k/5", "z"].map((key) => ({ key, value: "AQ==" }))
  const many = await node.json("PUT /v1/kv", { body: { entries }, headers: once() }, {})
  await node.json("GET /v1/kv", { query: { ...past, prefix: "k/", count: true } }, { count: 1 })
  const page = { from: "k/", to: "l", after: "k/4", limit: 1, keysOnly: true, reverse: true }
  await node.json("GET /v1/kv", { query: page }, { entries: [{ key: "k/3", value: "" }], more: true })
  const txn = { if: [{ key: at, target: "version", op: "=", operand: 0 }], then: [], else: [{ get: { key: at } }] }
  await node.json("POST /v1/txn", { body: txn, headers: once() }, { succeeded: false, responses: [{ key: at }] })

  await node.watch("GET /v1/watch", { query: { key: at, sinceRevision: revision, previous: true } }, "dHdv")
  await node.watch("GET /v1/watch", { query: { prefix: "k/", initial: true, progress: "10s" } }, "present")
  await node.watch("GET /v1/watch", { query: { from: "z", to: "zz", initial: true } }, `"z"`)
  await node.watch("GET /v1/watch", { query: { all: true }, headers: { "last-event-id": revision } }, "k/5")
  await node.watch("POST /v1/watch", { body: { watches: [{ id: "w", key: at, initial: true }] } }, "dHdv")

  const guarded = { at: "z", query: { previous: true }, headers: { ...once(), "if-match": `"${many["revision"]}"` } }
  await node.json("DELETE /v1/kv/{key}", guarded, { deleted: true, previous: { key: "z" } })
  await node.json("DELETE /v1/kv", { query: { from: "k/2", to: "l", limit: 1 }, headers: once() }, { more: true })
  await node.json("DELETE /v1/kv", { query: { prefix: "k/3" } }, { deleted: 1 })
  await node.text("POST /key", { body: { name: "value" }, headers: once() })
  await node.json("GET /key/{key}", { at: "name" }, { name: "value" })
  await node.text("DELETE /key/{key}", { at: "name", headers: once() })
  await node.json("DELETE /v1/kv", { query: { all: true } }, { deleted: 3 })
  await node.json("POST /v1/cluster/compact", { body: { revision } }, { compactRevision: revision })
}

/** The routes of single entries also take the key as a parameter, for keys that a path cannot hold. */
const callByParameter = async (node: Caller): Promise<void> => {
  const [set, key] = ["PUT /v1/kv", ".."]
  const first = { body: "one", query: { key, ttl: "1h", previous: true }, headers: { "if-none-match": "*" } }
  const { revision = "" } = await node.json(set, first, { created: true, previous: null })
  const tag = `"${revision}"`
  const past = { key, consistency: "stale", minRevision: revision, atRevision: revision }
  for (const route of ["GET /v1/kv", "HEAD /v1/kv"]) {
    await node.text(route, { query: past, headers: { "if-none-match": tag }, status: 304 })
  }
  const { id = "" } = await node.json("POST /v1/leases", { body: { ttl: "1h" }, headers: await node.once() }, {})
  await node.json(set, { query: { key, lease: id, keepValue: true }, headers: { "if-match": tag } }, { created: false })
  const last = await node.json(set, { body: "two", query: { key, keepLease: true } }, { created: false })
  const guarded = { query: { key, previous: true }, headers: { "if-match": `"${last["revision"]}"` } }
  await node.json("DELETE /v1/kv", guarded, { deleted: true, previous: { key, value: "dHdv", lease: id } })
  await node.json("DELETE /v1/leases/{id}", { at: id, headers: await node.once() }, { deleted: 0 })
}

const callCounters = async (node: Caller): Promise<void> => {
  const request = { body: { key: "hits", by: 5, window: "1h" }, headers: await node.once() }
  await node.json("POST /v1/increment", request, { value: 5 })
  await node.json("POST /v1/increment", request, { value: 5 })
}

const callLeases = async (node: Caller): Promise<void> => {
  const [lease, at] = ["7", "job"]
  await node.json("GET /v1/leases", { query: { after: 6, limit: 1 } }, { leases: [{ id: lease }] })
  await node.json("POST /v1/leases/keepalive", { body: { ids: [lease, 8] } }, {
    leases: [{ id: lease }, { ttl: null }]
  })
  await node.json("POST /v1/leases/{id}/keepalive", { at: lease }, { ttl: 3_600_000 })
  const holder = { host: "web-1", pid: 42 }
  const body = { lease, wait: "30s", permits: 2, holder }
  const { key } = await node.json("POST /v1/locks/{name}", { at, body }, { lease })
  await node.json("GET /v1/locks/{name}", { at }, { holders: [{ key }], waiters: [] })
  await node.json("GET /v1/leases/{id}", { at: lease }, { keys: [key, `${key}.who`] })
  await node.json("DELETE /v1/locks/{name}", { at, query: { lease } }, { deleted: true })
  await node.json("POST /v1/elections/{name}", { at, body: { lease, wait: "30s", value: "AQ==" } }, { lease })
  await node.json("GET /v1/elections/{name}", { at }, { leader: { lease, value: "AQ==" } })
  await node.json("DELETE /v1/elections/{name}", { at, query: { lease } }, { deleted: true })
  await node.json("DELETE /v1/leases/{id}", { at: lease }, { deleted: 0 })
  const txn = { grant: { id: "9", ttl: "1h" }, then: [{ set: { key: "held", value: "AQ==", lease: "9" } }] }
  await node.json("POST /v1/txn", { body: txn }, { succeeded: true })
  await node.json("GET /v1/leases/{id}", { at: "9" }, { keys: ["held"] })
}

/** `Cluster.slow.test.ts` changes a real cluster. Here the node has no peers, so it refuses the calls that need one. */
const callCluster = async (node: Caller): Promise<void> => {
  await node.json("GET /v1/cluster", {}, { role: "leader", members: [{ voter: true }] })
  const body = { id: "bob", address: "bob:1", publicKey: "memory bob", learner: true }
  await node.json("POST /v1/cluster/members", { body }, { id: "bob", standing: "learner" })
  const [at, query] = ["bob", { force: true }]
  await node.json("PATCH /v1/cluster/members/{id}", { at, body: { address: "bob:2" } }, { address: "bob:2" })
  await node.json("DELETE /v1/cluster/members/{id}", { at, query }, { id: "bob" })
  for (const change of ["promote", "demote"]) {
    await node.json(`POST /v1/cluster/members/{id}/${change}`, { at: "eve", query, status: 404 }, { code: "NotFound" })
  }
  await node.json("POST /v1/cluster/transfer", { body: { to: "eve" }, status: 404 }, { code: "NotFound" })
  await node.json("POST /v1/cluster/upgrade/finish", {}, {})
}

const callOperations = async (node: Caller): Promise<void> => {
  assert.strictEqual(await node.text("GET /livez"), "ok\n")
  assert.include(await node.text("GET /readyz", { query: { verbose: true } }), "leader")
  assert.include(await node.text("GET /metrics"), "distkv_")
  assert.isNotEmpty(await node.text("GET /v1/snapshot"))
  await node.json("GET /openapi.json", {}, { info: { title: "distkv" } })
  for (const page of ["GET /docs", "GET /"]) assert.match(await node.text(page), /<!doctype html>/i)
}

const callTokens = async (node: Caller): Promise<void> => {
  node.token = (await node.json("POST /v1/tokens", { body: { name: "root", role: "admin" } }, {}))["token"]
  const body = { name: "shop", role: "read", prefixes: ["shop/"], expiresAt: "2999-01-01T00:00:00.000Z" }
  await node.json("POST /v1/tokens", { body }, body)
  await node.json("GET /v1/tokens", {}, { tokens: [{ name: "root" }, body] })
  await node.json("GET /v1/whoami", {}, { name: "root", role: "admin", via: "token" })
  await node.json("DELETE /v1/tokens/{name}", { at: "shop" }, { name: "shop", last: false })
}

it.live("each route accepts its parameters", () =>
  Effect.gen(function*() {
    const node = new Caller((yield* HttpServer).url)
    for (
      const call of [callEntries, callByParameter, callCounters, callLeases, callCluster, callOperations, callTokens]
    ) {
      yield* Effect.promise(() => call(node))
    }
    assert.deepStrictEqual([...node.unused], [])
  }).pipe(
    Effect.provide(Layer.provide(HttpServer.layerBound({ host: "127.0.0.1", port: 0 }), DistKvLayer.memory)),
    Effect.provide(Logger.layer([]))
  ))
