/** Effect's `MessageStorage`. */
import { DistKv, type ListOptions } from "@distkv/core"
import { withCallsOutside } from "@distkv/core/internal"
import { Array as Arr, Context, Effect, Option, Predicate, Stream } from "effect"
import * as MessageStorage from "effect/cluster/MessageStorage"
import * as Snowflake from "effect/cluster/Snowflake"
import { type PrefixOption, segment, sortable } from "../internal/Keys.ts"
import { noteParent } from "../runs/Notes.ts"
import { makeFeed, SharedFeed } from "./backlog/Feed.ts"
import { commit } from "./Commit.ts"
import { unprocessedById } from "./Deliveries.ts"
import { makeMessageCall, type MessageCall, orSkip, textOf } from "./Failures.ts"
import { type Inbox, makeInbox } from "./Inbox.ts"
import { type EntityName, idOf } from "./Layout.ts"
import { layoutFor } from "./Options.ts"
import { decodeReply, decodeRequest, decodeState, makeRecords, type Records } from "./Records.ts"
import { type CommitNow, commitOrSaveDefect, endRefusedMessages, replaceLargeDeferred } from "./Refusals.ts"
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
  const prefix = keys.address(entity)
  // Each workflow asks this at its end, and a single page costs much less than a stream.
  const page = yield* kv.list({ prefix, limit: 1000 })
  const all = page.more ? yield* Stream.runCollect(kv.entries({ prefix })) : page.entries
  const entries = all.filter((entry) => textOf(entry) === JSON.stringify(tag))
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

const encodedOver = (
  records: Records,
  inbox: Inbox,
  messageCall: MessageCall,
  commitNow: CommitNow
): MessageStorage.Encoded => {
  const { keys } = records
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
        messageCall(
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
      messageCall(Effect.map(
        records.get([keys.primary(segment(primaryKey))], "linearizable"),
        ({ entries: [entry] }) => entry == null ? Option.none() : Option.some(Snowflake.Snowflake(textOf(entry)))
      )),
    requestsForAddress: ({ address, tag }) => messageCall(requestsFor(records, address, tag)),
    repliesFor: (ids) => messageCall(readReplies(records, ids, "unacknowledged")),
    repliesForUnfiltered: (ids) => messageCall(readReplies(records, ids, "all")),
    unprocessedMessages: (shards, now, options) => messageCall(inbox.take(shards, now, options)),
    unprocessedMessagesById: (ids, now) => messageCall(unprocessedById(records, ids.map(String), now)),
    resetRequests: (ids) => inbox.releaseRequests(ids.map(String)),
    resetAddresses: inbox.releaseAddresses,
    resetShards: inbox.releaseShards,
    clearAddress: (address) =>
      messageCall(Effect.asVoid(deleteRequests(records, { prefix: keys.address(address) }, Infinity, () => true))),
    deleteProcessed: ({ completedBefore, entityType, limit }) => {
      const from = keys.done(entityType)
      const isOld = ({ done }: State.RequestState) => done !== null && done.at < completedBefore
      return messageCall(
        deleteRequests(records, { from, to: from + sortable(completedBefore) }, Math.floor(limit), isOld)
      )
    },
    withTransaction: withTransaction(records, commitOrSaveDefect(commitNow))
  }
}

export const makeMessages = Effect.fnUntraced(function*(options: PrefixOption, fence: Fence | null) {
  const feed = yield* makeFeed(makeRecords(yield* DistKv, yield* layoutFor(options)))
  const messageCall = makeMessageCall(fence?.isCutOff ?? (() => false))
  const inbox = makeInbox(feed)
  const commitNow: CommitNow = (batch) =>
    messageCall(Effect.asVoid(commit(feed.records, fence, batch, inbox.findState)))
  const encoded = encodedOver(feed.records, inbox, messageCall, commitNow)
  const storage = yield* MessageStorage.makeEncoded({
    ...withCallsOutside({ ...encoded, saveEnvelope: replaceLargeDeferred(encoded.saveEnvelope) }),
    withTransaction: encoded.withTransaction
  })
  return Context.add(
    Context.make(SharedFeed, feed),
    MessageStorage.MessageStorage,
    endRefusedMessages(storage, commitNow)
  )
})
