/** `/v1/leases`: leases, with which the keys attached to them end. */
import { idempotencyHeader, parseIdempotencyKey } from "@distkv/client/internal"
import type { DistKv, Lease, LeaseListOptions, ReadError } from "@distkv/core"
import { defaultLeasePage } from "@distkv/core/internal"
import { Effect } from "effect"
import type { HttpServerRequest } from "effect/http"
import { jsonAnswer } from "../protocol/Answer.ts"
import type { Rows } from "../serving/Route.ts"
import { keepLeaseAlive, keepLeasesAlive } from "./KeepAlives.ts"

const leaseText = ({ id, ttl }: Lease): string => `{"id":"${id}","ttl":${ttl}}`

/** Encoding lets other work run after this many leases. */
const leasesPerTurn = 10_000

const listText = Effect.fnUntraced(function*(
  { leases }: DistKv["Service"],
  options: LeaseListOptions
): Effect.fn.Return<string, ReadError> {
  const found = yield* leases.list(options)
  const parts: Array<string> = []
  for (let from = 0; from < found.length; from += leasesPerTurn) {
    if (from > 0) yield* Effect.yieldNow
    parts.push(found.slice(from, from + leasesPerTurn).map(leaseText).join())
  }
  const text = `"leases":[${parts.join()}]`
  if (options.after === undefined && options.limit === undefined) return `{${text}}`
  const isFull = found.length === (options.limit ?? defaultLeasePage)
  const next = isFull ? yield* leases.list({ ...options, after: found.at(-1)?.id, limit: 1 }) : []
  return `{${text},"more":${next.length > 0}}`
})

/** The header is not in `DistKvApi`, because the calls of derived clients would then need a field for headers. */
const readKey = ({ headers }: HttpServerRequest.HttpServerRequest) =>
  Effect.map(
    Effect.fromResult(parseIdempotencyKey(headers[idempotencyHeader])),
    (idempotencyKey) => idempotencyKey === undefined ? {} : { idempotencyKey }
  )

export const leases: Rows<"leases"> = {
  grantLease: {
    operation: "lease",
    rights: "write",
    idempotent: true,
    call: Effect.fnUntraced(function*({ kv, view }, { payload, query, request }) {
      const lease = yield* kv.leases.grant(payload, { ...query, ...yield* readKey(request) })
      return jsonAnswer(leaseText(lease), view.headers())
    })
  },
  keepLeaseAlive,
  keepLeasesAlive,
  getLease: {
    operation: "lease",
    rights: "read",
    call: ({ kv, view }, { params, query }) =>
      Effect.map(kv.leases.get(Number(params.id), query), ({ id, keys, remainingMs, ttl }) =>
        jsonAnswer(
          `{"id":"${id}","ttl":${ttl},"remainingMs":${remainingMs},"keys":${JSON.stringify(keys)}}`,
          view.headers()
        ))
  },
  listLeases: {
    operation: "lease",
    rights: "read",
    call: ({ kv, view }, { query }) => Effect.map(listText(kv, query), (text) => jsonAnswer(text, view.headers()))
  },
  revokeLease: {
    hasReserve: true,
    operation: "lease",
    rights: "write",
    idempotent: true,
    call: Effect.fnUntraced(function*({ kv, view }, { params: { id }, query, request }) {
      const { deleted, revision } = yield* kv.leases.revoke(Number(id), { ...query, ...yield* readKey(request) })
      return jsonAnswer(`{"revision":"${revision}","deleted":${deleted}}`, view.headers(revision))
    })
  }
}
