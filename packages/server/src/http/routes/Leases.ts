/** `/v1/leases`: leases, with which the keys attached to them end. */
import type { DistKv, Lease, LeaseListOptions, ReadError } from "@distkv/core"
import { defaultLeasePage } from "@distkv/core/internal"
import { Effect } from "effect"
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

export const leases: Rows<"leases"> = {
  grantLease: {
    operation: "lease",
    rights: "write",
    call: ({ kv, view }, { payload, query }) =>
      Effect.map(kv.leases.grant(payload, query), (lease) => jsonAnswer(leaseText(lease), view.headers()))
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
    operation: "lease",
    rights: "write",
    call: ({ kv, view }, { params: { id }, query }) =>
      Effect.map(
        kv.leases.revoke(Number(id), query),
        ({ deleted, revision }) => jsonAnswer(`{"revision":"${revision}","deleted":${deleted}}`, view.headers(revision))
      )
  }
}
