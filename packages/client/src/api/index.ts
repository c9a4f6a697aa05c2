/**
 * The definition of the HTTP interface. The server's routes, `OPTIONS`, the OpenAPI document and
 * typed clients follow from it.
 */
import { HttpApi, OpenApi } from "effect/http-api"
import { Backup } from "./Backup.ts"
import { Cluster } from "./Cluster.ts"
import { Counters } from "./Counters.ts"
import { Entries } from "./Entries.ts"
import { Leases } from "./Leases.ts"
import { Elections, Locks } from "./Locks.ts"
import { Operations } from "./Operations.ts"
import { Original } from "./Original.ts"
import { Ranges } from "./Ranges.ts"
import { Sessions } from "./Sessions.ts"
import { Tokens } from "./Tokens.ts"
import { Txns } from "./Txns.ts"
import { Watches } from "./Watches.ts"

/** All calls of a node's HTTP interface. `HttpApiClient.make(DistKvApi, …)` derives a client. */
export const DistKvApi = HttpApi.make("distkv")
  .add(Ranges)
  .add(Txns)
  .add(Counters)
  .add(Watches)
  .add(Sessions)
  .add(Leases)
  .add(Locks)
  .add(Elections)
  .add(Tokens)
  .add(Cluster)
  .add(Operations)
  .add(Entries)
  .add(Backup)
  .add(Original)
  .annotate(HttpApi.ParseOptions, { onExcessProperty: "error" })
  .annotate(HttpApi.HeadersParseOptions, {})
  .annotate(OpenApi.Title, "distkv")
  .annotate(OpenApi.Version, "1")
  .annotate(
    OpenApi.Description,
    "A node of a strongly consistent key-value store. Any node can serve any call. Unknown parameters are rejected. " +
      "Each PUT and DELETE can also be sent as POST with `method=PUT` or `method=DELETE` in the query, which proxies do not repeat."
  )
