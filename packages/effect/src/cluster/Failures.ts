/** How the cluster's storage fails. */
import type { Entry, ServiceError } from "@distkv/core"
import { describeThrown } from "@distkv/core/internal"
import { Cause, Effect, Schema } from "effect"
import { PersistenceError } from "effect/cluster/ClusterError"
import { SerializationError, SqlError } from "effect/sql/SqlError"
import { isUnstorable, shorten } from "../internal/Refusals.ts"

/** The storage refused a call, and changed nothing. It is among the causes of a `PersistenceError`, or a defect. */
export class ClusterRefused extends Schema.TaggedError<ClusterRefused>()("ClusterRefused", {
  reason: Schema.Literals(["ShardLost", "Conflict", "GuardFailed", "NoTransaction", "NoMachineId", "Unreadable"]),
  message: Schema.String
}) {}

/** Makes an effect a call of the storage. Tracing is off, since Effect polls. */
export const storageCall = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, PersistenceError> =>
  effect.pipe(Effect.mapError((cause) => new PersistenceError({ cause })), Effect.withTracerEnabled(false))

/**
 * Gives a failed commit the form of a SQL database's conflict. For an entity with `disableFatalDefects`, Effect runs
 * the handler again only after such a failure, and would store any other as the request's final reply.
 */
export const markRetryable = ({ cause }: PersistenceError): PersistenceError => {
  const reason = new SerializationError({ cause, message: describeThrown(cause), operation: "commit" })
  return new PersistenceError({ cause: new SqlError({ reason }) })
}

type MessageError = ServiceError | ClusterRefused | Cause.TimeoutError

const needsOperator = (error: MessageError): boolean =>
  error._tag === "ClusterRefused"
    ? error.reason === "Unreadable"
    : error._tag === "StorageFull" || (error._tag === "InvalidRequest" && !isUnstorable(error))

export type MessageCall = <A>(effect: Effect.Effect<A, MessageError>) => Effect.Effect<A, PersistenceError>

const logIfLasting = (error: MessageError): Effect.Effect<void> =>
  needsOperator(error) ? Effect.logWarning(`The cluster's storage has failed: ${error.message}`) : Effect.void

const cutOff = Effect.failSync(() => new Cause.TimeoutError("the runner is stopping, and the store does not answer"))

/**
 * Makes the calls of `MessageStorage`. Workflows repeat them silently, so a failure that will not pass by itself is
 * logged. Effect also repeats them while it stops, so they fail at once if the runner `isCutOff`.
 */
export const makeMessageCall = (isCutOff: () => boolean): MessageCall => (effect) =>
  storageCall(Effect.suspend(() => isCutOff() ? cutOff : Effect.tapError(effect, logIfLasting)))

export type Decode<A> = (entry: Entry) => Effect.Effect<A, ClusterRefused>

const utf8 = new TextDecoder()

export const textOf = (entry: Entry): string => utf8.decode(entry.value)

/** Decodes the JSON of an entry. */
export const decoder = <A>(schema: Schema.Codec<A>): Decode<A> => {
  const decode = Schema.decodeEffect(Schema.fromJsonString(schema))
  return (entry) =>
    Effect.mapError(decode(textOf(entry)), (error) =>
      new ClusterRefused({
        reason: "Unreadable",
        message: `${JSON.stringify(entry.key)} is not a record of the cluster: restore or delete it, ` +
          `and keep other data out of the cluster's prefix (${shorten(error.message, 200)})`
      }))
}

/** Logs an unreadable entry and treats it as absent, so that it does not hold up the others. */
export const orSkip = <A>(decode: Decode<A>): Decode<A | null> => (entry) =>
  Effect.catch(decode(entry), (error) => Effect.as(Effect.logWarning(error.message), null))
