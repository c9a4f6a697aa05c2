/** `/v1/leases`: leases, with which the keys attached to them end. */
import type { Lease } from "@distkv/core"
import { Effect } from "effect"
import { jsonAnswer } from "../protocol/Answer.ts"
import type { Rows } from "../serving/Route.ts"
import { keepLeaseAlive, keepLeasesAlive } from "./KeepAlives.ts"

const leaseText = ({ id, ttl }: Lease): string => `{"id":"${id}","ttl":${ttl}}`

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
    call: ({ kv, view }, { query }) =>
      Effect.map(
        kv.leases.list(query),
        (leases) => jsonAnswer(`{"leases":[${leases.map(leaseText).join()}]}`, view.headers())
      )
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
