/**
 * All errors of the service. The `applied` field of an error tells whether the command took effect: `"no"` (it did not
 * and never will), `"unknown"` (it may have), or null (the call was a read). An error that escapes from an Effect
 * HTTP route produces a response (`domain/HttpStatus.ts`).
 */
import { Duration, Effect, Schema } from "effect"
import type { HttpServerResponse } from "effect/http/HttpServerResponse"
import { Entry } from "./domain/Entry.ts"
import { httpStatus, respondable, routeStatusOf } from "./domain/HttpStatus.ts"
import { LeaseId } from "./domain/Lease.ts"
import { overloadReasons } from "./domain/overload/Reason.ts"
import { Revision } from "./domain/Position.ts"

/** Tells whether a failed command took effect. */
export type Applied = "no" | "unknown" | null

const detail = { message: Schema.String }

/** The HTTP response for an error. It lacks the message, which may name a key. */
const answerOf = (error: ServiceError): Effect.Effect<HttpServerResponse> =>
  Effect.map(Effect.promise(() => import("effect/http/HttpServerResponse")), ({ text }) => {
    const status = routeStatusOf(error)
    const retryAfterMs = error._tag === "Overloaded" ? error.retryAfterMs : status === 503 ? 1000 : null
    const { _tag: code, applied } = error
    return text(
      JSON.stringify({ type: "about:blank", status, code, applied }),
      {
        status,
        contentType: "application/problem+json",
        headers: retryAfterMs === null ? {} : { "retry-after": String(Math.max(1, Math.ceil(retryAfterMs / 1000))) }
      }
    )
  })

/** The key does not exist at `revision`. */
export class KeyNotFound extends Schema.TaggedError<KeyNotFound>()("KeyNotFound", {
  key: Schema.String,
  revision: Revision,
  /** The consistency with which the read was served. */
  consistency: Schema.optionalKey(Schema.Literals(["linearizable", "lease", "stale"]))
}, { httpApiStatus: httpStatus.KeyNotFound }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = null
  override get message() {
    return `key not found: ${JSON.stringify(this.key)}`
  }
}

/**
 * The request is malformed or too large, or has an unknown option. It has changed nothing.
 *
 * - `tooLarge`: a size limit was exceeded.
 * - `reused`: the sequence number was used for another command, or its outcome was requested before it was executed.
 * - `option`: the name of an option that probably does what was meant; each interface spells it in its own way.
 * - `duplicate`: another record has the same value in the unique index with these fields.
 * - `denied`: a server refused the caller's credentials, in a call that does not declare the error of this name.
 */
export class InvalidRequest extends Schema.TaggedError<InvalidRequest>()("InvalidRequest", {
  ...detail,
  tooLarge: Schema.optionalKey(Schema.Boolean),
  reused: Schema.optionalKey(Schema.Boolean),
  denied: Schema.optionalKey(Schema.Literals(["Unauthorized", "Forbidden"])),
  option: Schema.optionalKey(Schema.String),
  duplicate: Schema.optionalKey(Schema.Array(Schema.String))
}, { httpApiStatus: httpStatus.InvalidRequest }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
}

/**
 * The entry did not have the required revision. `current` is the entry at that time, or null if there was none.
 * It is not enumerable, so that a printed error does not show the value.
 */
export class CompareFailed extends Schema.TaggedError<CompareFailed>()("CompareFailed", {
  current: Schema.NullOr(Entry),
  revision: Revision
}, { httpApiStatus: httpStatus.CompareFailed }) {
  constructor(fields: { readonly current: Entry | null; readonly revision: Revision }, options?: Schema.MakeOptions) {
    super(fields, options)
    Object.defineProperty(this, "current", { enumerable: false })
  }
  override toJSON(): unknown {
    return { ...this }
  }
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
  override get message() {
    return this.current === null
      ? "compare failed: the key does not exist"
      : `compare failed: the key is at revision ${this.current.modRevision}`
  }
}

/** No leader was available within the deadline. The command never entered a log. */
export class NoLeader
  extends Schema.TaggedError<NoLeader>()("NoLeader", detail, { httpApiStatus: httpStatus.NoLeader })
{
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
}

/** A read, or a write that never entered a log, timed out for a reason other than a missing leader. */
export class DeadlineExceeded extends Schema.TaggedError<DeadlineExceeded>()("DeadlineExceeded", detail, {
  httpApiStatus: httpStatus.DeadlineExceeded
}) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
}

/**
 * The store is too busy for the call, which had no effect. `reason` names what is short.
 * Try again after `retryAfterMs` milliseconds.
 */
export class Overloaded extends Schema.TaggedError<Overloaded>()("Overloaded", {
  retryAfterMs: Schema.Int,
  reason: Schema.optionalKey(Schema.Literals(overloadReasons)),
  ...detail
}, { httpApiStatus: httpStatus.Overloaded }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
  get retryAfter(): Duration.Duration {
    return Duration.millis(this.retryAfterMs)
  }
}

/** The disk or its quota is full, or too nearly so for a cache entry or a new job. Deletes are still accepted. */
export class StorageFull
  extends Schema.TaggedError<StorageFull>()("StorageFull", detail, { httpApiStatus: httpStatus.StorageFull })
{
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
}

/**
 * The write may have entered a log, but its reply was lost. With `session` and `sequence`, `DistKv.outcome` tells
 * whether it took effect; they are absent if the write had no session.
 */
export class OutcomeUnknown extends Schema.TaggedError<OutcomeUnknown>()("OutcomeUnknown", {
  ...detail,
  session: Schema.optionalKey(Schema.String),
  sequence: Schema.optionalKey(Schema.String)
}, { httpApiStatus: httpStatus.OutcomeUnknown }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "unknown"
}

/**
 * The session has expired, or no longer remembers this sequence number. This attempt changed nothing, but an earlier
 * one with the same number may have. Nothing will be executed for this number again.
 */
export class SessionExpired extends Schema.TaggedError<SessionExpired>()("SessionExpired", {
  ...detail,
  session: Schema.String,
  sequence: Schema.String
}, { httpApiStatus: httpStatus.SessionExpired }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "unknown"
}

/** The requested past is no longer kept. `compactRevision` is the lowest revision that can still be read. */
export class Compacted extends Schema.TaggedError<Compacted>()("Compacted", {
  compactRevision: Revision
}, { httpApiStatus: httpStatus.Compacted }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = null
  override get message() {
    return `the history before revision ${this.compactRevision} is no longer kept`
  }
}

/** There is no such lease, or not any more. */
export class LeaseNotFound extends Schema.TaggedError<LeaseNotFound>()("LeaseNotFound", {
  lease: LeaseId
}, { httpApiStatus: httpStatus.LeaseNotFound }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
  override get message() {
    return `there is no lease ${this.lease}; it may have ended`
  }
}

/** A lease with this id exists already. */
export class LeaseExists extends Schema.TaggedError<LeaseExists>()("LeaseExists", {
  lease: LeaseId
}, { httpApiStatus: httpStatus.LeaseExists }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
  override get message() {
    return `lease ${this.lease} exists already`
  }
}

/** The lease behind a lock, a leadership or a place in their queue may have ended. */
export class LockLost
  extends Schema.TaggedError<LockLost>()("LockLost", detail, { httpApiStatus: httpStatus.LockLost })
{
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = null
}

/** A lock or a leadership was not granted within the `wait` limit. */
export class LockTimeout
  extends Schema.TaggedError<LockTimeout>()("LockTimeout", detail, { httpApiStatus: httpStatus.LockTimeout })
{
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = null
}

/**
 * This node's storage failed, is damaged, or belongs to another node. The node stops serving.
 *
 * `replaceNode` is true if the data cannot be trusted, so that starting the node again does not help: replace it by a
 * new node with an empty directory. `isToBeReplaced` also recognises errors of versions without this field.
 */
export class StorageFailed extends Schema.TaggedError<StorageFailed>()("StorageFailed", {
  ...detail,
  replaceNode: Schema.optionalKey(Schema.Boolean),
  cause: Schema.optionalKey(Schema.Defect())
}, { httpApiStatus: httpStatus.StorageFailed }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "unknown"
}

/**
 * Tells whether a value is a `StorageFailed`, also if it comes from another copy of this package, whose class
 * `instanceof` does not know.
 */
export const isStorageFailed = Schema.is(StorageFailed)

/** The end of the message of a `StorageFailed` whose node must be replaced. */
export const howToReplace =
  "Its data cannot be trusted: move the directory away, and let this node join again as a new one"

/** A `StorageFailed` for data that cannot be trusted; the remedy is added to `message`. */
export const untrustedData = (message: string, cause?: unknown): StorageFailed =>
  new StorageFailed({
    message: `${message}. ${howToReplace}`,
    replaceNode: true,
    ...(cause === undefined ? {} : { cause })
  })

/**
 * Tells whether the node must be replaced by a new one with an empty directory, since starting it again does not help.
 */
export const isToBeReplaced = (error: StorageFailed): boolean =>
  error.replaceNode ?? error.message.includes(howToReplace)

/** The cluster refused the change for the given `reason`. If `final` is true, trying again does not help. */
export class MembershipRejected extends Schema.TaggedError<MembershipRejected>()("MembershipRejected", {
  reason: Schema.String,
  final: Schema.Boolean
}, { httpApiStatus: httpStatus.MembershipRejected }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
  override get message() {
    return this.reason
  }
}

/** The request has no token, or one that is unknown, revoked or expired. */
export class Unauthorized
  extends Schema.TaggedError<Unauthorized>()("Unauthorized", detail, { httpApiStatus: httpStatus.Unauthorized })
{
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
}

/**
 * The request came from another host or origin, or the caller lacks the rights. With `denied`, it stands for
 * `Unauthorized` in a call that does not declare that error.
 */
export class Forbidden extends Schema.TaggedError<Forbidden>()("Forbidden", {
  ...detail,
  denied: Schema.optionalKey(Schema.Literal("Unauthorized"))
}, { httpApiStatus: httpStatus.Forbidden }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
}

/** There is no such route or member. */
export class NotFound
  extends Schema.TaggedError<NotFound>()("NotFound", detail, { httpApiStatus: httpStatus.NotFound })
{
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
}

/**
 * The node has shut down or is shutting down. A remote client also fails with it if no endpoint answers. With `denied`,
 * it stands for the error of this name in a call that declares no other, such as `status`.
 */
export class Shutdown extends Schema.TaggedError<Shutdown>()("Shutdown", {
  detail: Schema.optionalKey(Schema.String),
  denied: Schema.optionalKey(Schema.Literals(["Unauthorized", "Forbidden"]))
}, { httpApiStatus: httpStatus.Shutdown }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
  override get message() {
    return this.detail ?? "this node has shut down"
  }
}

/** The data directory is in use: by a node, or by a command that works on its files. */
export class AlreadyOpened extends Schema.TaggedError<AlreadyOpened>()("AlreadyOpened", {
  directory: Schema.String,
  /** The process that holds it, in words. Absent if that has left no name. */
  holder: Schema.optionalKey(Schema.String)
}, { httpApiStatus: httpStatus.AlreadyOpened }) {
  [respondable](): Effect.Effect<HttpServerResponse> {
    return answerOf(this)
  }
  readonly applied: Applied = "no"
  override get message() {
    const holder = this.holder ?? "another process"
    return `${this.directory} is in use by ${holder}: close it there, or use another directory`
  }
}

/** Any error of the plain calls on keys and on the cluster. `ServiceError` has the others too. */
export const DistKvError = Schema.Union([
  KeyNotFound,
  InvalidRequest,
  CompareFailed,
  NoLeader,
  DeadlineExceeded,
  Overloaded,
  StorageFull,
  OutcomeUnknown,
  SessionExpired,
  StorageFailed,
  MembershipRejected,
  Forbidden,
  NotFound,
  Shutdown,
  AlreadyOpened
])
export type DistKvError = typeof DistKvError.Type

/** Any error of the service, including those of tokens, leases, locks and the past. */
export type ServiceError = DistKvError | Unauthorized | Compacted | LeaseNotFound | LeaseExists | LockLost | LockTimeout

/** The errors of reads, apart from `KeyNotFound`. */
export type ReadError = InvalidRequest | NoLeader | DeadlineExceeded | Overloaded | StorageFailed | Shutdown

/** The errors of writes. */
export type WriteError = ReadError | CompareFailed | StorageFull | OutcomeUnknown | SessionExpired

/** The errors of membership changes. */
export type ClusterError = ReadError | MembershipRejected | OutcomeUnknown | NotFound

/** The errors of starting a node. */
export type StartError = AlreadyOpened | InvalidRequest | StorageFailed
