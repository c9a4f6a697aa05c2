/**
 * A row of the route table: how the server treats calls of one endpoint. Path, method, parameters and body are in
 * `DistKvApi`; `RouteTable.ts` puts both together.
 */
import type { DistKvApi } from "@distkv/client/api"
import type { AccessRole, ServiceError } from "@distkv/core"
import type { Effect } from "effect"
import type { HttpApi, HttpApiEndpoint, HttpApiGroup } from "effect/http-api"
import type { IncomingMessage, ServerResponse } from "node:http"
import type { Answer } from "../protocol/Answer.ts"
import type { Query } from "../protocol/RequestTarget.ts"
import type { Serving } from "./Serving.ts"

/** The largest body of a call that Effect's router serves, unless its row says otherwise. */
export const defaultBodyBytes = 64 * 1024

export interface Policy {
  /** The operation in the metrics; null for calls that are not counted. */
  readonly operation: string | null
  /** The least role that may call, or `public` if no credentials are needed. `Serving.kv` checks keys and leases. */
  readonly rights: AccessRole | "public"
  /** This node answers alone, so the call works while others wait for a leader. */
  readonly local?: true
  /** A health check: answered even if the server is closing or busy. */
  readonly probe?: true
  /** Evaluates `If-Match` and `If-None-Match`. Other writes refuse them. */
  readonly preconditions?: true
  /** Accepts `Idempotency-Key`. Other calls refuse it. */
  readonly idempotent?: true
  /** The largest body in bytes, or `value` for the node's limit for values. Default: 64 KiB. */
  readonly maxBodyBytes?: number | "value"
  /** Accepts JSON with any content type. */
  readonly anyContentType?: true
}

/** A route as the dispatcher uses it: its row, and what follows from its definition. */
export interface Route {
  readonly operation: string | null
  readonly rights: Policy["rights"]
  readonly isLocal: boolean
  readonly isProbe: boolean
  readonly hasPreconditions: boolean
  readonly isIdempotent: boolean
  readonly maxBodyBytes: number | "value"
  /** The body must be declared as JSON. */
  readonly isJson: boolean
  /** The query may have parameters. */
  readonly hasParameters: boolean
  /** Undefined if Effect's router serves the route. */
  readonly serve: Serve | undefined
  /** Serves requests for `application/x-ndjson`. */
  readonly lines: Serve | undefined
}

/** The largest body of a route, in bytes. */
export const maxBodyOf = ({ maxBodyBytes }: Route, { maxValueBytes }: Serving): number =>
  maxBodyBytes === "value" ? maxValueBytes : maxBodyBytes

/** Serves a request without Effect's router. The path is still percent-encoded. */
export type Serve = (
  route: Route,
  serving: Serving,
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
  query: Query,
  expectsContinue: boolean
) => void

/** A row for a hot or streaming call, which reads the request itself. */
export interface RawRow extends Policy {
  readonly serve: Serve
}

/** A row for any other call: Effect's router decodes the request as `DistKvApi` defines it. */
export interface DecodedRow<Request> extends Policy {
  readonly call: (serving: Serving, request: Request) => Effect.Effect<Answer, ServiceError>
  /** Serves requests that prefer `application/x-ndjson`: a stream with one JSON object per line. */
  readonly lines?: Serve
  /** The answer may be large: it is refused while clients leave too many answers unread. */
  readonly large?: true
}

type Groups = typeof DistKvApi extends HttpApi.HttpApi<string, infer All> ? All : never
export type GroupName = HttpApiGroup.Identifier<Groups>

/** One row for each endpoint of a group in `DistKvApi`. */
export type Rows<Name extends GroupName> = {
  readonly [
    Endpoint in HttpApiGroup.EndpointsWithIdentifier<Groups, Name> as HttpApiEndpoint.Identifier<Endpoint>
  ]:
    | RawRow
    | DecodedRow<HttpApiEndpoint.Request<Endpoint>>
}
