/** A call of the HTTP interface as data: its request, and the decoding of its reply. */
import {
  type DurationInput,
  type IdempotencyKey,
  InvalidRequest,
  OutcomeUnknown,
  type ServiceError
} from "@distkv/core/internal/contract"
import { Effect, Result, Schema } from "effect"
import { Unreachable } from "../calls/Unreachable.ts"
import type { HttpCall, ReplyHeaders } from "../connections/Pool.ts"

export interface Reply {
  readonly status: number
  readonly headers: ReplyHeaders
  readonly body: Uint8Array
}

/**
 * A `read` can be repeated safely. A `write` could take effect twice. A `keyed` write has an idempotency key, or is
 * harmless if it is repeated.
 */
export type Kind = "read" | "write" | "keyed"

export interface Operation<A> {
  readonly kind: Kind
  readonly call: (timeoutMs: number) => HttpCall
  /** Decodes a success, or tells why that is impossible. */
  readonly decode: (reply: Reply) => Result.Result<A, string>
}

/** Sends requests to the nodes of its choice. */
export interface Asker {
  /** Returns the reply of the first node that served the call. */
  readonly ask: (
    kind: Kind,
    timeout: DurationInput | undefined,
    call: (timeoutMs: number) => HttpCall
  ) => Effect.Effect<Reply, ServiceError | Unreachable>
}

export type Query = Readonly<Record<string, string | number | boolean | undefined>>

export const withQuery = (path: string, query: Query): string => {
  const parts: Array<string> = []
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined) parts.push(`${name}=${encodeURIComponent(String(value))}`)
  }
  return parts.length === 0 ? path : `${path}?${parts.join("&")}`
}

/** Adds the deadline to a request. */
export const timed = (call: HttpCall): Operation<never>["call"] => (timeoutMs) => ({
  ...call,
  target: `${call.target}${call.target.includes("?") ? "&" : "?"}timeout=${timeoutMs}ms`
})

export const jsonType = { "content-type": "application/json" } as const

const decoder = new TextDecoder()

/** Decodes a body of JSON. */
export const decodeJson = <S extends Schema.ConstraintDecoder<unknown>>(schema: S): Operation<S["Type"]>["decode"] => {
  const decode = Schema.decodeUnknownResult(Schema.fromJsonString(schema))
  return ({ body }) => Result.mapError(decode(decoder.decode(body)), ({ message }) => message)
}

export const mapOperation = <A, B>(operation: Operation<A>, convert: (result: A) => B): Operation<B> => ({
  ...operation,
  decode: (reply) => Result.map(operation.decode(reply), convert)
})

/** A write with an idempotency key may be repeated. */
export const classifyWrite = (idempotencyKey: IdempotencyKey | undefined): Kind =>
  idempotencyKey === undefined ? "write" : "keyed"

export const describeUnreadable = (reason: string): string => `the reply does not come from a distkv node: ${reason}`

/** Makes the call, unless its arguments were refused. A write whose success cannot be decoded has lost its result. */
export const perform = <A>(
  asker: Asker,
  prepare: () => Operation<A> | ServiceError,
  timeout: DurationInput | undefined
): Effect.Effect<A, ServiceError | Unreachable> =>
  Effect.suspend(() => {
    const operation = prepare()
    if (operation instanceof Error) return Effect.fail(operation)
    const { call, decode, kind } = operation
    return Effect.flatMap(asker.ask(kind, timeout, call), (reply) =>
      Effect.fromResult(Result.mapError(decode(reply), (reason) => {
        const message = describeUnreadable(reason)
        return kind === "read" ? new Unreachable({ message }) : new OutcomeUnknown({ message })
      })))
  })

export const refuse = (message: string): InvalidRequest => new InvalidRequest({ message })
