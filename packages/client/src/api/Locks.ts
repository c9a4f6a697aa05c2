/** `/v1/locks` and `/v1/elections`: queues of leases, served in order. */
import { Schema } from "effect"
import { HttpApiEndpoint, HttpApiGroup, HttpApiSchema, OpenApi } from "effect/http-api"
import {
  AcquireJson,
  CampaignJson,
  ContenderJson,
  ElectionJson,
  LeftQueueJson,
  LockQueueJson
} from "../contract/LockWire.ts"
import { LeaseText } from "../contract/Wire.ts"
import { problem, readFailures, timeout, writeFailures } from "./Fields.ts"

const params = { name: Schema.String.annotate({ description: "Up to 1,000 bytes. Write a slash as %2F." }) }

const waiting = {
  params,
  query: timeout,
  success: ContenderJson,
  error: [...writeFailures, problem(404), problem(408), problem(415)]
} as const

const leaving = { params, query: { ...timeout, lease: LeaseText }, success: LeftQueueJson, error: writeFailures }

const aboutWaiting = "After `wait` (default: 10s; maximum: 60s), the status is 408: the lease keeps its place, and " +
  "must ask again or leave. 409 means that the place was lost. The caller keeps the lease alive, also while it waits."

const acquire = HttpApiEndpoint.post("acquireLock", "/v1/locks/:name", { ...waiting, payload: AcquireJson }).annotate(
  OpenApi.Description,
  "Waits for the lock, and returns the fencing token. `permits` allows several holders. `holder` names the caller; " +
    `without it, an exclusive lock names the address of the connection. ${aboutWaiting}`
)

const show = HttpApiEndpoint.get("getLock", "/v1/locks/:name", {
  params,
  query: timeout,
  success: LockQueueJson,
  error: readFailures
}).annotate(
  OpenApi.Description,
  "Returns the holders of the lock and its waiters, in order. `holder` is null if unknown."
)

const release = HttpApiEndpoint.delete("releaseLock", "/v1/locks/:name", leaving).annotate(
  OpenApi.Description,
  "Releases the lock, or leaves its queue. The lease remains."
)

const campaign = HttpApiEndpoint.post("campaign", "/v1/elections/:name", { ...waiting, payload: CampaignJson })
  .annotate(
    OpenApi.Description,
    "Waits until this lease leads, and returns the fencing token. `value` is base64; asking again with another one " +
      `changes it. ${aboutWaiting}`
  )

const observe = HttpApiEndpoint.get("getElection", "/v1/elections/:name", {
  params,
  query: timeout,
  success: [ElectionJson, Schema.String.pipe(HttpApiSchema.asText({ contentType: "text/event-stream" }))],
  error: readFailures
}).annotate(
  OpenApi.Description,
  "Returns the leader, or null. With `Accept: text/event-stream`, sends the same as a `leader` event now and after " +
    "each change of the leader or its value. A stream that fails ends with `failed` and the problem."
)

const resign = HttpApiEndpoint.delete("resign", "/v1/elections/:name", leaving).annotate(
  OpenApi.Description,
  "Resigns, or withdraws the candidacy. The lease remains."
)

export const Locks = HttpApiGroup.make("locks").add(acquire).add(show).add(release)

export const Elections = HttpApiGroup.make("elections").add(campaign).add(observe).add(resign)
