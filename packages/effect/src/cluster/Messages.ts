/** Effect's `MessageStorage`. */
import { DistKv, InvalidRequest, type ListOptions } from "@distkv/core"
import { Array as Arr, Context, Effect, Option, Predicate, Schema, Stream } from "effect"
import * as MessageStorage from "effect/cluster/MessageStorage"
import * as Reply from "effect/cluster/Reply"
import * as Snowflake from "effect/cluster/Snowflake"
import { type PrefixOption, segment, sortable } from "../internal/Keys.ts"
import { noteParent } from "../runs/Notes.ts"
import { type Feed, makeFeed, SharedFeed } from "./backlog/Feed.ts"
import { type Batch, commit } from "./Commit.ts"
import { unprocessedById } from "./Deliveries.ts"
import { orSkip, storageCall, textOf } from "./Failures.ts"
import { makeInbox } from "./Inbox.ts"
import { type EntityName, idOf } from "./Layout.ts"
import { layoutFor } from "./Options.ts"
import { decodeReply, decodeRequest, decodeState, makeRecords, type Records } from "./Records.ts"
import * as State from "./RequestState.ts"
import type { Fence } from "./Runners.ts"
import { saveRequest } from "./SaveRequest.ts"
import { useTransaction, withTransaction } from "./Transaction.ts"

const deletesPerTxn = 20

/**
 * Effect polls for the unacknowledged replies of all its callers, so they come from this node's copy. It reads all
 * replies to learn whether a failed save took effect, so that read is linearizable.
 */
const readReplies = Effect.fnUntraced(function*(
  { keys, read }: Records,
  ids: ReadonlyArray<string>,
  which: "unacknowledged" | "all"
) {
  const isAll = which === "all"
  const states = yield* isAll
    ? read(ids.map(keys.state), "linearizable", decodeState)
    : read(ids.map(keys.state), "stale", orSkip(decodeState))
  const replyKeys = Arr.zip(ids, states.values).flatMap(([id, state]) => {
    if (state === null) return []
    const from = isAll ? state.first : State.firstUnacknowledged(state)
    return Array.from({ length: state.next - from }, (_, i) => keys.reply(id, from + i))
  })
  const replies = yield* read(replyKeys, states.revision, isAll ? decodeReply : orSkip(decodeReply))
  return replies.values.filter(Predicate.isNotNull)
})

const requestsFor = Effect.fnUntraced(function*({ keys, kv, note, read }: Records, entity: EntityName, tag: string) {
  const entries = yield* kv.entries({ prefix: keys.address(entity) }).pipe(
    Stream.filter((entry) => textOf(entry) === JSON.stringify(tag)),
    Stream.runCollect
  )
  for (const entry of entries) note({ revision: entry.modRevision })
  const { values } = yield* read(entries.map(({ key }) => keys.request(idOf(key))), "stale", decodeRequest)
  return values.filter(Predicate.isNotNull)
})

/** Deletes up to `limit` of the requests in a range of an index, and returns their number. */
const deleteRequests = Effect.fnUntraced(function*(
  records: Records,
  range: ListOptions,
  limit: number,
  when: (state: State.RequestState) => boolean
) {
  let deleted = 0
  let after: string | undefined
  while (deleted < limit) {
    const page = yield* records.kv.list({ ...range, after, limit: Math.min(deletesPerTxn, limit - deleted) })
    const steps = records.note(page).entries.map(({ key }) => State.remove(idOf(key), when))
    deleted += yield* commit(records, null, { steps })
    if (!page.more) break
    after = page.entries.at(-1)?.key
  }
  return deleted
})

const encodedOver = (feed: Feed, fence: Fence | null): MessageStorage.Encoded => {
  const { records } = feed
  const { keys } = records
  const inbox = makeInbox(feed)
  const commitNow = (batch: Batch) => storageCall(Effect.asVoid(commit(records, fence, batch)))
  const write = (step: State.Step) =>
    useTransaction(records, (transaction) => {
      if (transaction === null) return commitNow({ steps: [step] })
      transaction.steps.push(step)
      return Effect.void
    })

  // A stream goes on only after its chunk is acknowledged, so neither can wait for the end of a transaction.
  return {
    saveEnvelope: ({ deliverAt, envelope, primaryKey }) =>
      envelope._tag === "Request" ?
        storageCall(
          Effect.andThen(noteParent(records, envelope), saveRequest(records, envelope, primaryKey, deliverAt))
        ) :
        Effect.as(
          envelope._tag === "AckChunk"
            ? commitNow({ steps: [State.acknowledge(envelope)] })
            : write(State.interrupt(envelope)),
          MessageStorage.SaveResultEncoded.Success()
        ),
    saveReply: (reply) =>
      reply._tag === "Chunk" ? commitNow({ steps: [State.answer(reply)] }) : write(State.answer(reply)),
    clearReplies: (id, options) => write(State.clearReplies(String(id), options?.expectedReplyId?.toString())),
    requestIdForPrimaryKey: (primaryKey) =>
      storageCall(Effect.map(
        records.get([keys.primary(segment(primaryKey))], "linearizable"),
        ({ entries: [entry] }) => entry == null ? Option.none() : Option.some(Snowflake.Snowflake(textOf(entry)))
      )),
    requestsForAddress: ({ address, tag }) => storageCall(requestsFor(records, address, tag)),
    repliesFor: (ids) => storageCall(readReplies(records, ids, "unacknowledged")),
    repliesForUnfiltered: (ids) => storageCall(readReplies(records, ids, "all")),
    unprocessedMessages: (shards, now, options) => storageCall(inbox.take(shards, now, options)),
    unprocessedMessagesById: (ids, now) => storageCall(unprocessedById(records, ids.map(String), now)),
    resetRequests: (ids) => inbox.releaseRequests(ids.map(String)),
    resetAddresses: inbox.releaseAddresses,
    resetShards: inbox.releaseShards,
    clearAddress: (address) =>
      storageCall(Effect.asVoid(deleteRequests(records, { prefix: keys.address(address) }, Infinity, () => true))),
    deleteProcessed: ({ completedBefore, entityType, limit }) => {
      const from = keys.done(entityType)
      const isOld = ({ done }: State.RequestState) => done !== null && done.at < completedBefore
      return storageCall(
        deleteRequests(records, { from, to: from + sortable(completedBefore) }, Math.floor(limit), isOld)
      )
    },
    withTransaction: withTransaction(records, commitNow)
  }
}

const isInvalid = Schema.is(InvalidRequest)

export const makeMessages = Effect.fnUntraced(function*(options: PrefixOption, fence: Fence | null) {
  const feed = yield* makeFeed(makeRecords(yield* DistKv, yield* layoutFor(options)))
  const storage = yield* MessageStorage.makeEncoded(encodedOver(feed, fence))
  return Context.add(Context.make(SharedFeed, feed), MessageStorage.MessageStorage, {
    ...storage,
    // A result that is too large becomes a defect for the caller. Otherwise Effect would run the handler for ever.
    saveReply: (outgoing) =>
      Effect.catchTag(storage.saveReply(outgoing), "PersistenceError", (error) => {
        const { _tag, id, requestId } = outgoing.reply
        if (_tag !== "WithExit" || !isInvalid(error.cause) || error.cause.tooLarge !== true) return Effect.fail(error)
        const defect = new Error(`the reply is too large to store; return a reference instead: ${error.cause.message}`)
        return storage.saveReply(Reply.ReplyWithContext.fromDefect({ id, requestId, defect }))
      })
  })
})
