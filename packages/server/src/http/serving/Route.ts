/**
 * A row of the route table: how the server treats calls of one endpoint. Path, method, parameters and body are in
 * `DistKvApi`; `RouteTable.ts` puts both together.
 */
import type { DistKvApi } from "@distkv/client/api"
import type { AccessRole, ServiceError } from "@distkv/core"
import type { Effect } from "effect"
import type { HttpApi, HttpApiEndpoint, HttpApiGroup } from "effect/http-api"
import type { Answer } from "../protocol/Answer.ts"
import type { Query, RequestTarget } from "../protocol/RequestTarget.ts"
import type { Exchange } from "./Exchange.ts"
import type { Serving, Shared } from "./Serving.ts"

/** The limits of a body, unless its row says otherwise. */
export const defaultBodyBytes = 64 * 1024
export const defaultJsonValues = 8192

export interface Policy {
  /** The operation in the metrics; null for calls that are not counted. */
  readonly operation: string | null
  /** The least role that may call, or `public` if no credentials are needed. `Serving.kv` checks keys and leases. */
  readonly rights: AccessRole | "public"
  /** This node answers alone, so the call works while others wait for a leader. */
  readonly local?: true
  /** A health check: answered even if the server is closing or busy. */
  readonly probe?: true
  /** It renews or releases something, so it finds room when other calls have used up the share. */
  readonly hasReserve?: true
  /** Evaluates `If-Match` and `If-None-Match`. Other writes refuse them. */
  readonly preconditions?: true
  /** Accepts `Idempotency-Key`. Other calls refuse it. */
  readonly idempotent?: true
  /** The largest body in bytes, or `value` for the node's limit for values. Default: 64 KiB. */
  readonly maxBodyBytes?: number | "value"
  /** The most values in a JSON body, counting arrays and objects. Default: 8,192. */
  readonly maxJsonValues?: number
  /** Accepts JSON with any content type. */
  readonly anyContentType?: true
  /** Checks its own query parameters, since `DistKvApi` does not define it. */
  readonly ownParameters?: true
}

/** A route as the dispatcher uses it: its row, and what follows from its definition. */
export interface Route {
  readonly operation: string | null
  readonly rights: Policy["rights"]
  readonly isProbe: boolean
  readonly hasReserve: boolean
  readonly hasPreconditions: boolean
  readonly isIdempotent: boolean
  readonly maxBodyBytes: number | "value"
  /** Null if the body is not JSON. */
  readonly maxJsonValues: number | null
  /** The pool in which the call counts. */
  readonly calls: "lightCalls" | "localCalls" | "otherCalls"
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
export const maxBodyOf = ({ maxBodyBytes }: Route, { maxValueBytes }: Shared): number =>
  maxBodyBytes === "value" ? maxValueBytes : maxBodyBytes

/** Serves a request without Effect's router. The path is still percent-encoded. */
export type Serve = (exchange: Exchange, target: RequestTarget, query: Query) => void

/** A row for a hot or streaming call, which reads the request itself. */
export interface RawRow extends Policy {
  readonly serve: Serve
}

type Answering = Effect.Effect<Answer, ServiceError>

/** A row for any other call: Effect's router decodes the request as `DistKvApi` defines it. */
export type DecodedRow<Request> =
  & Policy
  & (
    | {
      readonly rights: AccessRole
      readonly call: (serving: Serving, request: Request, exchange: Exchange) => Answering
      /** Serves requests that prefer `application/x-ndjson`: a stream with one JSON object per line. */
      readonly lines?: Serve
    }
    | { readonly rights: "public"; readonly call: (shared: Shared, request: Request) => Answering }
  )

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
