/** `/v1/leases`: leases, with which the keys attached to them end. */
import { Schema } from "effect"
import { HttpApiEndpoint, HttpApiGroup, OpenApi } from "effect/http-api"
import {
  GrantJson,
  KeepAliveJson,
  LeaseJson,
  LeasesJson,
  LeaseStateJson,
  RenewedJson,
  RenewedLeasesJson,
  RevokedJson
} from "../contract/LeaseWire.ts"
import { RevisionText } from "../contract/Wire.ts"
import { count, integer, problem, readFailures, timeout, writeFailures } from "./Fields.ts"

const leaseId = { id: count("a lease").annotate({ description: "The id of the lease." }) }

const grant = HttpApiEndpoint.post("grantLease", "/v1/leases", {
  query: timeout,
  payload: GrantJson,
  success: LeaseJson,
  error: [...writeFailures, problem(415)]
}).annotate(
  OpenApi.Description,
  "Grants a lease that ends if it is not kept alive for `ttl`, such as `30s`. The answer has the time to live in " +
    "force, in milliseconds: it is at least 1.5 election timeouts. If the `id` is taken, the status is 409; without " +
    "one, it is drawn at random. If there are too many leases, the status is 429."
)

const keepAlive = HttpApiEndpoint.post("keepLeaseAlive", "/v1/leases/:id/keepalive", {
  params: leaseId,
  query: timeout,
  success: RenewedJson,
  error: [...readFailures, problem(404)]
}).annotate(OpenApi.Description, "Gives the lease its whole time to live again. If it has ended, the status is 404.")

const keepAll = HttpApiEndpoint.post("keepLeasesAlive", "/v1/leases/keepalive", {
  query: timeout,
  payload: KeepAliveJson,
  success: RenewedLeasesJson,
  error: [...readFailures, problem(413), problem(415)]
}).annotate(OpenApi.Description, "Keeps up to 4,096 leases alive. `ttl` is null for each one that has ended.")

const get = HttpApiEndpoint.get("getLease", "/v1/leases/:id", {
  params: leaseId,
  query: timeout,
  success: LeaseStateJson,
  error: [...readFailures, problem(404)]
}).annotate(OpenApi.Description, "Returns the time that the lease has left, and the keys attached to it.")

const list = HttpApiEndpoint.get("listLeases", "/v1/leases", {
  query: {
    ...timeout,
    after: Schema.optionalKey(RevisionText),
    limit: Schema.optionalKey(integer("a number of leases"))
  },
  success: LeasesJson,
  error: readFailures
}).annotate(
  OpenApi.Description,
  "Lists the caller's leases; for an admin, all leases. With `limit` (default 1,000, maximum 10,000) or `after`, " +
    "it returns one page in the order of the ids. If `more` is true, set `after` to the last id for the next page."
)

const revoke = HttpApiEndpoint.delete("revokeLease", "/v1/leases/:id", {
  params: leaseId,
  query: timeout,
  success: RevokedJson,
  error: [...writeFailures, problem(404)]
}).annotate(OpenApi.Description, "Ends the lease, and deletes the keys attached to it at one revision.")

export const Leases = HttpApiGroup.make("leases").add(grant).add(keepAll).add(keepAlive).add(get).add(list).add(revoke)
