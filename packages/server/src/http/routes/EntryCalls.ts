/** Encodes the results of calls for single entries, and writes on conditions that take more than one call. */
import { entryText, maxTimeoutMs, problemOf } from "@distkv/client/internal"
import {
  CompareFailed,
  DeadlineExceeded,
  type DeleteResult,
  type DistKv,
  type Entry,
  type KeyNotFound,
  type LeaseNotFound,
  type ReadEntry,
  type ReadError,
  type Revision,
  type SetResult,
  type WriteError
} from "@distkv/core"
import { defaultTimeoutMs, monotonicNow } from "@distkv/core/internal"
import { Effect, Result } from "effect"
import { type Answer, jsonAnswer, jsonHeaders, noCache, problemAnswer } from "../protocol/Answer.ts"
import type { HeaderLines } from "../protocol/Head.ts"
import { type Condition, holds, isKnown, isMatched, isPresence, tagOf } from "../protocol/Preconditions.ts"
import type { NodeView } from "../serving/NodeView.ts"
import type { DeleteRequest, GetRequest, PutRequest } from "./EntryRequest.ts"

type Service = typeof DistKv.Service

/** Headers for values, which can have any content. Browsers must not use them as pages, scripts or style sheets. */
const rawHeaders: HeaderLines = "Content-Type: application/octet-stream\r\nX-Content-Type-Options: nosniff\r\n" +
  `Content-Security-Policy: sandbox\r\n${noCache}`

/** The answer of a read. Preconditions are evaluated on the entry that was read, at the requested consistency. */
export const getAnswer = (view: NodeView, request: GetRequest, entry: ReadEntry): Answer => {
  const { ifMatch, ifNoneMatch, json } = request
  if (ifMatch !== undefined && !isMatched(ifMatch, entry.modRevision, json)) {
    const failed = new CompareFailed({ current: entryOf(entry), revision: entry.revision })
    return problemAnswer(problemOf(failed), `Vary: Accept\r\n${view.headers(entry.revision)}`)
  }
  if (ifNoneMatch !== undefined && isKnown(ifNoneMatch, entry.modRevision, json)) {
    return { status: 304, headers: entryHeaders(noCache, view, entry, json), body: null }
  }
  return json
    ? { status: 200, headers: entryHeaders(jsonHeaders, view, entry, true), body: entryText(entry) }
    : { status: 200, headers: entryHeaders(rawHeaders, view, entry, false), body: entry.value }
}

/** Headers of the answer for an absent key, with the consistency of the read. */
export const absentHeaders = ({ consistency }: KeyNotFound): HeaderLines =>
  `Vary: Accept\r\nDistkv-Consistency: ${consistency ?? "linearizable"}\r\n`

/** Adds the headers that describe an entry. */
const entryHeaders = (first: HeaderLines, view: NodeView, entry: ReadEntry, json: boolean): HeaderLines => {
  const lines = `${first}ETag: ${tagOf(entry.modRevision, json)}\r\nVary: Accept\r\n` +
    `Distkv-Consistency: ${entry.consistency}\r\nDistkv-Create-Revision: ${entry.createRevision}\r\nDistkv-Version: ${entry.version}\r\n` +
    view.headers(entry.revision)
  if (entry.leaseId !== null) return `${lines}Distkv-Lease: ${entry.leaseId}\r\n`
  if (entry.ttl === undefined) return lines
  const left = entry.expiresInMs === undefined ? "" : `Distkv-Expires-In: ${entry.expiresInMs}\r\n`
  return `${lines}Distkv-Ttl: ${entry.ttl}\r\n${left}`
}

/** Writes `value` on a condition that is not a single revision. */
export const putMatching = (
  kv: Service,
  view: NodeView,
  request: PutRequest,
  condition: Condition,
  value: Uint8Array
): Effect.Effect<Answer, WriteError | LeaseNotFound> => {
  const { key, options } = request
  const written = whileHolding(
    kv,
    key,
    condition,
    options.timeout,
    ({ current }, timeout) => kv.set(key, value, { ...options, ifRevision: current?.modRevision ?? 0, timeout })
  )
  return Effect.map(written, (result) => putAnswer(view, result))
}

/** The answer of a write. */
export const putAnswer = (view: NodeView, result: SetResult): Answer => {
  const previous = previousText(result)
  const revision = `"${result.revision}"`
  const headers = `${jsonHeaders}${view.headers(result.revision)}ETag: ${revision}\r\n`
  return { status: 200, headers, body: `{"revision":${revision},"created":${result.created}${previous}}` }
}

const previousText = ({ previous }: SetResult | DeleteResult): string =>
  previous === undefined ? "" : `,"previous":${previous === null ? "null" : entryText(previous)}`

/** Deletes an entry on a condition that is not a single revision. */
export const removeMatching = (
  kv: Service,
  view: NodeView,
  request: DeleteRequest,
  condition: Condition
): Effect.Effect<Answer, WriteError | LeaseNotFound> => {
  const { key, options } = request
  const removed = isPresence(condition)
    ? Effect.flatMap(kv.delete(key, options), failAbsent)
    : whileHolding(kv, key, condition, options.timeout, ({ current, revision }, timeout) =>
      current === null
        ? Effect.succeed(
          options.previous === true ? { revision, deleted: false, previous: null } : { revision, deleted: false }
        )
        : kv.delete(key, { ...options, ifRevision: current.modRevision, timeout }))
  return Effect.map(removed, (result) => removeAnswer(view, result))
}

/** The answer of a delete. */
export const removeAnswer = (view: NodeView, result: DeleteResult): Answer =>
  jsonAnswer(
    `{"revision":"${result.revision}","deleted":${result.deleted}${previousText(result)}}`,
    view.headers(result.revision)
  )

/** With `If-Match: *`, deleting an absent key changes nothing and fails. */
const failAbsent = (result: DeleteResult): Effect.Effect<DeleteResult, CompareFailed> =>
  result.deleted
    ? Effect.succeed(result)
    : Effect.fail(new CompareFailed({ current: null, revision: result.revision }))

type Timeout = PutRequest["options"]["timeout"]

/** The result of a linearizable read: the entry or null, and the revision of the read. */
interface Seen {
  readonly current: Entry | null
  readonly revision: Revision
}

const read = (kv: Service, key: string, timeout: Timeout): Effect.Effect<Seen, ReadError> =>
  kv.get(key, { timeout }).pipe(
    Effect.map((entry) => ({ current: entryOf(entry), revision: entry.revision })),
    Effect.catchTag("KeyNotFound", (absent) => Effect.succeed({ current: null, revision: absent.revision }))
  )

const entryOf = ({ consistency: _, revision: _revision, ...entry }: ReadEntry): Entry => entry

/**
 * Writes only if the condition holds.
 *
 * A command can only compare one revision. So this reads the entry, evaluates the condition, and writes with a
 * compare-and-set. If another client has changed the entry in between, it tries again until the deadline.
 */
const whileHolding = Effect.fnUntraced(function*<A>(
  kv: Service,
  key: string,
  condition: Condition,
  timeout: Timeout,
  write: (seen: Seen, timeoutMs: number) => Effect.Effect<A, WriteError | LeaseNotFound>
): Effect.fn.Return<A, WriteError | LeaseNotFound> {
  const timeoutMs = typeof timeout === "number" ? timeout : defaultTimeoutMs
  const deadline = (yield* monotonicNow) + Math.min(timeoutMs, maxTimeoutMs)
  let seen = yield* read(kv, key, timeoutMs)
  while (true) {
    if (!holds(condition, seen.current?.modRevision ?? null)) return yield* new CompareFailed(seen)
    const leftMs = Math.floor(deadline - (yield* monotonicNow))
    if (leftMs < 1) {
      return yield* new DeadlineExceeded({ message: "other clients kept changing the entry until the deadline" })
    }
    const attempt = yield* Effect.result(write(seen, leftMs))
    if (Result.isSuccess(attempt)) return attempt.success
    if (attempt.failure._tag !== "CompareFailed") return yield* attempt.failure
    seen = attempt.failure
  }
})
