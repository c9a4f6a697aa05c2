/**
 * Effect takes each `PersistenceError` for a passing one: it sends a workflow's request again, or runs a handler again,
 * without end. So a refusal that will never pass becomes a defect for whoever waits.
 */
import type { InvalidRequest } from "@distkv/core"
import { describeCause } from "@distkv/jobs/internal"
import { Effect } from "effect"
import type { PersistenceError } from "effect/cluster/ClusterError"
import type * as MessageStorage from "effect/cluster/MessageStorage"
import * as Reply from "effect/cluster/Reply"
import type * as Snowflake from "effect/cluster/Snowflake"
import type * as Rpc from "effect/rpc/Rpc"
import { isFinalRefusal, isUnstorable, makeUnstorableDefect, shorten } from "../internal/Refusals.ts"
import type { Batch } from "./Commit.ts"
import * as State from "./RequestState.ts"

type Storage = MessageStorage.MessageStorage["Service"]
export type CommitNow = (batch: Batch) => Effect.Effect<void, PersistenceError>

const isWorkflow = (entityType: string): boolean => entityType.startsWith("Workflow/")

const encodeDefect = ({ message, name }: Error) =>
  ({ _tag: "Failure", cause: [{ _tag: "Die", defect: { name, message } }] }) as const

/** Completes a deferred with a defect if its result is unstorable. Otherwise its waiter would never learn of it. */
export const replaceLargeDeferred = (save: MessageStorage.Encoded["saveEnvelope"]): typeof save => (options) =>
  Effect.catch(save(options), (error) => {
    const { envelope } = options
    const isDeferred = envelope._tag === "Request" && envelope.tag === "deferred"
    if (!isDeferred || !isWorkflow(envelope.address.entityType) || !isUnstorable(error.cause)) return Effect.fail(error)
    const { name } = envelope.payload as { readonly name: string }
    const defect = makeUnstorableDefect(`the result of ${JSON.stringify(shorten(name, 200))}`, error.cause)
    const replaced = { ...envelope, payload: { name, exit: encodeDefect(defect) } }
    return Effect.tap(save({ ...options, envelope: replaced }), Effect.logWarning(defect.message))
  })

/**
 * If a transaction is beyond the limits of a txn, only its reply is saved, as a defect. The commit fails all the same,
 * and Effect then finds that reply.
 */
export const commitOrSaveDefect = (commit: CommitNow): CommitNow => (batch) =>
  Effect.tapError(commit(batch), ({ cause }) => {
    if (!isFinalRefusal(cause)) return Effect.void
    const exit = encodeDefect(new Error(`the transaction cannot be stored, and has changed nothing: ${cause.message}`))
    const steps = batch.steps.flatMap(({ reply }) =>
      reply?._tag === "WithExit" ? [State.answer({ ...reply, exit })] : []
    )
    return commit({ steps })
  })

const makeReplyDefect = <R extends Rpc.Any>({ reply }: Reply.ReplyWithContext<R>, cause: InvalidRequest): Error =>
  makeUnstorableDefect(
    reply._tag === "Chunk"
      ? "a chunk of the stream"
      : reply.exit._tag === "Failure"
      ? `the failure ${JSON.stringify(shorten(describeCause(reply.exit.cause), 200))}`
      : "the reply",
    cause
  )

/** The callers of other entities than workflows get the `PersistenceError`, and decide themselves. */
export const endRefusedMessages = (storage: Storage, commit: CommitNow): Storage => {
  /** The streams with a chunk that was refused. Their handlers are interrupted, and end with this defect. */
  const refusedStreams = new Map<Snowflake.Snowflake, Error>()

  const saveDefect = <R extends Rpc.Any>({ reply: { id, requestId } }: Reply.ReplyWithContext<R>, defect: Error) =>
    Effect.tap(
      storage.saveReply(Reply.ReplyWithContext.fromDefect({ id, requestId, defect })),
      Effect.sync(() => refusedStreams.delete(requestId))
    )

  return {
    ...storage,
    saveRequest: (message) =>
      Effect.catchTag(storage.saveRequest(message), "PersistenceError", (error) => {
        const { address: { entityType }, tag } = message.envelope
        return isWorkflow(entityType) && isUnstorable(error.cause)
          ? Effect.die(makeUnstorableDefect(`the request "${tag}" to ${shorten(entityType, 200)}`, error.cause))
          : Effect.fail(error)
      }),
    saveReply: (outgoing) => {
      const { _tag, id, requestId } = outgoing.reply
      const earlier = refusedStreams.get(requestId)
      if (earlier !== undefined) return _tag === "Chunk" ? Effect.void : saveDefect(outgoing, earlier)
      return Effect.catchTag(storage.saveReply(outgoing), "PersistenceError", (error) => {
        if (!isUnstorable(error.cause)) return Effect.fail(error)
        const defect = makeReplyDefect(outgoing, error.cause)
        if (_tag === "WithExit") return saveDefect(outgoing, defect)
        refusedStreams.set(requestId, defect)
        const steps = [State.interrupt({ id: String(id), requestId: String(requestId) })]
        return Effect.onError(commit({ steps }), () => Effect.sync(() => refusedStreams.delete(requestId)))
      })
    }
  }
}
