/** The routes that keep leases alive. They read the request themselves, because holders call them all the time. */
import { leaseIdOf, parseKeepAlive } from "@distkv/client/internal"
import { InvalidRequest } from "@distkv/core"
import { Effect, Result } from "effect"
import { jsonAnswer } from "../protocol/Answer.ts"
import { callOptionsOf } from "../protocol/Parameters.ts"
import type { RawRow } from "../serving/Route.ts"

const noLease = new InvalidRequest({ message: "a lease must be a whole number from 1 to 2^53 - 1" })

/** `/v1/leases/{id}/keepalive`. */
export const keepLeaseAlive: RawRow = {
  operation: "keepAlive",
  rights: "write",
  hasReserve: true,
  serve: (exchange, { path }, query) => {
    const { serving } = exchange
    const options = callOptionsOf(query)
    if (Result.isFailure(options)) return exchange.fail(options.failure)
    const id = leaseIdOf(path.slice("/v1/leases/".length, -"/keepalive".length))
    if (id === null) return exchange.fail(noLease)
    const { kv, view } = serving
    exchange.withBody(() =>
      exchange.run(() =>
        Effect.map(
          kv.leases.keepAlive(id, options.success),
          ({ ttl }) => jsonAnswer(`{"ttl":${ttl}}`, view.headers())
        )
      )
    )
  }
}

/** Drops a byte order mark. */
const decoder = new TextDecoder()

/** `/v1/leases/keepalive`. */
export const keepLeasesAlive: RawRow = {
  operation: "keepAlive",
  rights: "write",
  hasReserve: true,
  // Room for as many ids as one call may name.
  maxBodyBytes: 128 * 1024,
  serve: (exchange, _target, query) => {
    const { serving } = exchange
    const options = callOptionsOf(query)
    if (Result.isFailure(options)) return exchange.fail(options.failure)
    exchange.withBody((body) => {
      const ids = parseKeepAlive(decoder.decode(body))
      if (Result.isFailure(ids)) return exchange.fail(ids.failure)
      exchange.run(() =>
        Effect.map(serving.backend.keepAlive(ids.success, options.success), (ttls) => {
          const texts = ids.success.map((id, place) => `{"id":"${id}","ttl":${ttls[place]}}`)
          return jsonAnswer(`{"leases":[${texts.join()}]}`, serving.view.headers())
        })
      )
    })
  }
}
