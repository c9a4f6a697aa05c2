/** The definition of a method, and the call that its code serves. Neither depends on the transport. */
import type { AccessRole } from "@distkv/core"
import type { Backend, Cancel, Need, Run } from "@distkv/core/internal"
import type { Cause, Effect, Scope, Stream } from "effect"
import type { Resource } from "../../access/admission/Limits.ts"
import type { Ticket } from "../../access/admission/Ticket.ts"
import type { Caller } from "../../access/Caller.ts"
import type { Identified } from "../../access/Gate.ts"
import type { MessageName } from "../wire/Messages.ts"
import type { Received, Sent } from "../wire/MessageTypes.ts"
import type { EtcdNode } from "./EtcdNode.ts"
import type { Failure } from "./Status.ts"

/** An admitted call. Its functions do not throw, so a node's callback may use them, and do nothing after its end. */
export interface Call<Response extends MessageName> {
  readonly node: EtcdNode
  /** Only a public method has to look at this. */
  readonly identified: Identified
  /** These two throw in a public method whose call has no valid credential. */
  readonly caller: Caller
  readonly backend: Backend
  /** Everything that it holds is given back at the end of the call. Do not use its `whenRevoked`. */
  readonly ticket: Ticket
  /** Forks under the call's span, and is not interrupted at its end. */
  readonly run: Run
  /** The `timeout` for the next call of the backend, in milliseconds: at most 7 s, and within the client's deadline. */
  readonly timeout: number
  /** The metadata `hasleader`. The call is then ended for the method if the node has no leader. */
  readonly requiresLeader: boolean
  readonly isOver: boolean
  /** True if it may change something. It is then answered even if its token has ended. Default: by the role. */
  isWrite: boolean

  /** Sends the last message. */
  reply(message: Sent<Response>): void
  /** Sends a message of a stream. Returns false if the client is behind: send no more until `whenDrained`. */
  send(message: Sent<Response>): boolean
  /** The same for messages that are encoded, with their prefixes. The bytes may be shared, and must not change. */
  sendFramed(bytes: Uint8Array): boolean
  /** Calls `listener` once, when the client has taken what was sent. It replaces an earlier one. */
  whenDrained(listener: () => void): void
  /** Sends one message of `length` bytes, as fast as the client reads. Call `end` afterwards, or return to `fork`. */
  sendPieces<E, R>(length: number, pieces: Stream.Stream<Uint8Array, E, R>): Effect.Effect<void, E, R>
  /** Ends the call without an error. */
  end(): void
  fail(failure: Failure): void
  /** Ends the call with the failure of a cause. A defect is logged. */
  failCause(cause: Cause.Cause<Failure>): void
  /** Runs an effect until the call ends, and ends the call with its result: the last message, or none. */
  fork(effect: Effect.Effect<Sent<Response> | void, Failure, Scope.Scope>): void
  /** Calls `listener` when the call ends, for whatever reason. It accepts what the backend's callbacks return. */
  onEnd(listener: Cancel): void
  /** Holds back and resumes the messages of a stream of requests. */
  pause(): void
  resume(): void
}

/** Gets the messages of a stream of requests, in the caller's time slices. */
export interface Receiver<Request extends MessageName> {
  receive(request: Received<Request>): void
  /** The client sends no more, but may still read. */
  finish(): void
}

interface Definition<Request extends MessageName, Response extends MessageName> {
  /** Like `/etcdserverpb.KV/Range`. */
  readonly path: string
  /** Its paths for JSON, below `/v3`, like `/kv/range`. */
  readonly json: ReadonlyArray<string>
  readonly request: Request
  readonly response: Response
  /** The least role. The caller's backend checks the rest. */
  readonly role: AccessRole | "public"
  /** The call counts once in it. A call in `watches`, like a stream, ends when its token ends or the server closes. */
  readonly pool: Resource
  /** It renews or releases something, so it finds room when other calls have used up the share. */
  readonly hasReserve?: true
}

export interface SingleRequest<Request extends MessageName, Response extends MessageName>
  extends Definition<Request, Response>
{
  /** The state that it needs if the node's tokens are in doubt. Default: `status` for `localCalls`, or `leader`. */
  need?(request: Received<Request>): Need
  serve(call: Call<Response>, request: Received<Request>): void
}

export interface StreamOfRequests<Request extends MessageName, Response extends MessageName>
  extends Definition<Request, Response>
{
  need?(): Need
  open(call: Call<Response>): Receiver<Request>
}

export type Method =
  | { readonly kind: "unary" | "serverStream" } & SingleRequest<MessageName, MessageName>
  | { readonly kind: "duplex" } & StreamOfRequests<MessageName, MessageName>

/** One request, one response. */
export const unary = <Request extends MessageName, Response extends MessageName>(
  definition: SingleRequest<Request, Response>
): Method => ({ kind: "unary", ...definition as unknown as SingleRequest<MessageName, MessageName> })

/** One request, a stream of responses. */
export const serverStream = <Request extends MessageName, Response extends MessageName>(
  definition: SingleRequest<Request, Response>
): Method => ({ kind: "serverStream", ...definition as unknown as SingleRequest<MessageName, MessageName> })

/** A stream in each direction. */
export const duplex = <Request extends MessageName, Response extends MessageName>(
  definition: StreamOfRequests<Request, Response>
): Method => ({ kind: "duplex", ...definition as unknown as StreamOfRequests<MessageName, MessageName> })
