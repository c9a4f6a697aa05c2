/** Requests for each route, with the rights that they need. These are stated here again, apart from the route table. */
import type { AccessRole } from "@distkv/core"
import type { Sent } from "./Guarded.ts"

/**
 * In targets and bodies, `AREA` becomes `in` or `out`; tokens with prefixes reach `in/`, `lock/in/` and `election/in/`.
 * `LEASE` and `SESSION` become the caller's own.
 */
export interface Sample extends Sent {
  readonly needs: AccessRole | "public"
  /** Default: the path of the route. */
  readonly target?: string
  /** The status for a caller that has the rights. Default: 200. */
  readonly status?: number
  /** It reaches beyond any single prefix. */
  readonly isWide?: true
}

const needing = (needs: Sample["needs"]) => (target?: string, more: Partial<Sample> = {}): Sample => ({
  needs,
  ...(target !== undefined && { target }),
  ...more
})
const [anybody, read, write, admin] = [needing("public"), needing("read"), needing("write"), needing("admin")]

const key = "AREA/k"
const own = "in/other"
const value = "dg=="

type Range = Readonly<Record<string, string | true>>

/** A sample for each way to name a range. */
const ranges = (sample: (range: Range, query: string) => Sample, all: Range = { all: true }): ReadonlyArray<Sample> => {
  const of = (range: Range) => sample(range, Object.entries(range).map((pair) => pair.join("=")).join("&"))
  const wide = [all, { prefix: "in" }, { from: "in/" }, { to: "in0" }, { from: "in/", to: "in00" }]
  return [
    ...[{ prefix: "AREA/" }, { from: "AREA/", to: "AREA0" }].map(of),
    ...[...wide, { from: "in/a", to: "lock/in/z" }].map((range): Sample => ({ ...of(range), isWide: true }))
  ]
}

/** A delete with one bound is refused for everybody, so those ranges get a second one. */
const deletedRanges = (sample: (range: Range, query: string) => Sample): ReadonlyArray<Sample> =>
  ranges((range, query) => {
    if ("from" in range === "to" in range) return sample(range, query)
    return sample({ from: "a", to: "z", ...range }, `${query}&${"to" in range ? "from=a" : "to=z"}`)
  })

export const claim = {
  lease: null,
  limit: 1,
  now: 0,
  maxRunning: 0,
  suspects: "stop",
  sole: false,
  claimant: "{}",
  after: []
}

const txns: ReadonlyArray<Sample> = [
  write("/v1/txn", { body: { claim: { ...claim, queue: "AREA/q" } } }),
  read("/v1/txn", { body: { if: [{ key, target: "value", op: "<", operand: value }] } }),
  read("/v1/txn", { body: { if: [{ key, target: "version", op: "=", operand: 1 }] } }),
  ...ranges((empty) => read("/v1/txn", { body: { if: [{ empty }] } })),
  ...ranges((list) => read("/v1/txn", { body: { then: [{ list }] } }), {}),
  ...deletedRanges((deleteRange) => write("/v1/txn", { body: { then: [{ deleteRange }] } })),
  ...["then", "else"].flatMap((branch) => [
    read("/v1/txn", { body: { [branch]: [{ get: { key: own } }, { get: { key } }] } }),
    write("/v1/txn", { body: { [branch]: [{ set: { key, value } }] } }),
    write("/v1/txn", { body: { [branch]: [{ set: { key: "AREA/n", value: "", increment: {} } }] } }),
    write("/v1/txn", { body: { [branch]: [{ delete: { key } }] } })
  ])
]

const entry = `/v1/kv/${key}`
const member = "/v1/cluster/members/nobody"
const lines = { headers: { accept: "application/x-ndjson" } }
const present = { headers: { "if-match": "*" } }

/** By method and path, as in the route table. `HEAD` has the samples of `GET`. */
export const samples: Readonly<Record<string, ReadonlyArray<Sample>>> = {
  "GET /v1/kv/:key": [read(entry), read(`/v1/kv?key=${key}`), read(`${entry}?atRevision=1`, { status: 404 })],
  "PUT /v1/kv/:key": [write(entry), write(`/v1/kv?key=${key}`), write(entry, present), write(`${entry}?lease=LEASE`)],
  "DELETE /v1/kv/:key": [write(entry), write(`${entry}?previous=true`), write(entry, present)],
  "GET /v1/kv": [
    ...ranges((_, query) => read(`/v1/kv?${query}`), {}),
    ...ranges((_, query) => read(`/v1/kv?${query}`, lines), {})
  ],
  "PUT /v1/kv": [write("/v1/kv", { body: { entries: [{ key: own, value }, { key, value }] } })],
  "DELETE /v1/kv": deletedRanges((_, query) => write(`/v1/kv?${query}`)),
  "POST /v1/txn": txns,
  "POST /v1/increment": [write("/v1/increment", { body: { key: "AREA/n" } })],
  "GET /v1/watch": [read(`/v1/watch?key=${key}`), ...ranges((_, query) => read(`/v1/watch?${query}`))],
  "POST /v1/watch": ranges((range) =>
    read("/v1/watch", { body: { watches: [{ id: "a", key: own }, { id: "b", ...range }] } })
  ),
  "GET /key/:key": [read("/key/AREA%2Fk")],
  "DELETE /key/:key": [write("/key/AREA%2Fk")],
  "POST /key": [write("/key", { body: { [own]: "v", [key]: "v" } })],
  "GET /key/": [read("/key/", { status: 400 })],
  "POST /key/": [write("/key/", { status: 400 })],
  "DELETE /key/": [write("/key/", { status: 400 })],
  "POST /v1/sessions": [write()],
  "GET /v1/cluster/outcome": [write("/v1/cluster/outcome?session=SESSION&sequence=1")],
  "POST /v1/leases": [write("/v1/leases", { body: { ttl: "1h" } })],
  "GET /v1/leases": [read()],
  "GET /v1/leases/:id": [read("/v1/leases/1", { status: 404 })],
  "DELETE /v1/leases/:id": [write("/v1/leases/LEASE")],
  "POST /v1/leases/:id/keepalive": [write("/v1/leases/LEASE/keepalive")],
  "POST /v1/leases/keepalive": [write("/v1/leases/keepalive", { body: { ids: ["LEASE"] } })],
  "GET /v1/locks/:name": [read("/v1/locks/AREA")],
  "POST /v1/locks/:name": [write("/v1/locks/AREA%2FLEASE", { body: { lease: "LEASE" } })],
  "DELETE /v1/locks/:name": [write("/v1/locks/AREA?lease=LEASE")],
  "GET /v1/elections/:name": [
    read("/v1/elections/AREA"),
    read("/v1/elections/AREA", { headers: { accept: "text/event-stream" } })
  ],
  "POST /v1/elections/:name": [write("/v1/elections/AREA%2FLEASE", { body: { lease: "LEASE", value } })],
  "DELETE /v1/elections/:name": [write("/v1/elections/AREA?lease=LEASE")],
  "GET /v1/whoami": [read()],
  "GET /v1/tokens": [admin()],
  "POST /v1/tokens": [admin("/v1/tokens", { body: { name: "new-LEASE", role: "read" } })],
  "DELETE /v1/tokens/:name": [admin("/v1/tokens/nobody", { status: 404 })],
  "GET /v1/cluster": [read()],
  "POST /v1/cluster/members": [admin("/v1/cluster/members", { body: {}, status: 400 })],
  "DELETE /v1/cluster/members/:id": [admin(member, { status: 404 })],
  "PATCH /v1/cluster/members/:id": [admin(member, { body: {}, status: 400 })],
  "POST /v1/cluster/members/:id/promote": [admin(`${member}/promote`, { status: 404 })],
  "POST /v1/cluster/members/:id/demote": [admin(`${member}/demote`, { status: 404 })],
  "POST /v1/cluster/transfer": [admin("/v1/cluster/transfer", { body: { to: "nobody" }, status: 404 })],
  "POST /v1/cluster/upgrade/finish": [admin("/v1/cluster/upgrade/finish")],
  "POST /v1/cluster/compact": [
    write("/v1/cluster/compact", { body: { revision: "999999" }, status: 400, isWide: true })
  ],
  "GET /v1/snapshot": [admin()],
  "GET /metrics": [read()],
  "GET /dashboard/counters": [read()],
  "GET /dashboard/redis": [read()],
  "GET /dashboard/leases": [read()],
  "GET /metrics/workflows": [
    read("/metrics/workflows?cluster=AREA/&queues="),
    read("/metrics/workflows?cluster=&queues=AREA/")
  ],
  "GET /dashboard/workflows": [read("/dashboard/workflows?prefix=AREA/")],
  "GET /dashboard/workflows/runs": [read("/dashboard/workflows/runs?prefix=AREA/")],
  "GET /dashboard/workflows/run": [read("/dashboard/workflows/run?prefix=AREA/&name=a&id=1")],
  "GET /dashboard/queues": [read("/dashboard/queues?prefix=AREA/")],
  "GET /dashboard/queues/schedules": [read("/dashboard/queues/schedules?prefix=AREA/")],
  "GET /dashboard/queues/jobs": [read("/dashboard/queues/jobs?prefix=AREA/&name=a&state=waiting")],
  "GET /dashboard/queues/failed": [read("/dashboard/queues/failed?prefix=AREA/&name=a")],
  "POST /dashboard/queues/retry": [write("/dashboard/queues/retry?prefix=AREA/&name=a&handle=1")],
  "POST /dashboard/queues/drop": [write("/dashboard/queues/drop?prefix=AREA/&name=a&handle=1")],
  "GET /dashboard/queues/activity": [read("/dashboard/queues/activity?prefix=AREA/")],
  "GET /dashboard/queues/search": [read("/dashboard/queues/search?prefix=AREA/&id=1")],
  "GET /dashboard/queues/queue": [read("/dashboard/queues/queue?prefix=AREA/&name=a")],
  "GET /dashboard/queues/job": [read("/dashboard/queues/job?prefix=AREA/&name=a&id=1")],
  "POST /dashboard/queues/cancel": [write("/dashboard/queues/cancel?prefix=AREA/&name=a&id=1")],
  "POST /dashboard/queues/run-now": [write("/dashboard/queues/run-now?prefix=AREA/&name=a&id=1")],
  "POST /dashboard/queues/pause": [write("/dashboard/queues/pause?prefix=AREA/&name=a")],
  "POST /dashboard/queues/resume": [write("/dashboard/queues/resume?prefix=AREA/&name=a")],
  "POST /dashboard/queues/trigger": [write("/dashboard/queues/trigger?prefix=AREA/&name=cron/a", { status: 400 })],
  "GET /openapi.json": [anybody()],
  "GET /docs": [anybody()],
  "GET /docs/script.js": [anybody()],
  "GET /docs/style.css": [anybody()],
  "GET /livez": [anybody()],
  "GET /readyz": [anybody()],
  "GET /": [anybody()]
}
