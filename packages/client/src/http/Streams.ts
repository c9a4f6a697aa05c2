/** Watches and whole ranges at one node, as lines of JSON. */
import {
  type EntriesOptions,
  type Entry,
  millisOf,
  type Revision,
  type WatchMessage,
  type WatchOptions,
  type WatchRange
} from "@distkv/core/internal/contract"
import { Duration, Effect, Result, Schema, type Scope, Stream } from "effect"
import type { Failure, OpenRange, OpenWatch } from "../calls/Link.ts"
import { Unreachable } from "../calls/Unreachable.ts"
import type { ReplyHeaders } from "../connections/Pool.ts"
import { fromBase64 } from "../contract/Base64.ts"
import { toWatchMessage, WatchMessageJson } from "../contract/WatchWire.ts"
import { entryFrom, EntryJson, ListedJson, RevisionText } from "../contract/Wire.ts"
import { describeUnreadable, withQuery } from "./Operation.ts"

export interface StreamedReply {
  readonly headers: ReplyHeaders
  readonly body: Stream.Stream<Uint8Array, Failure>
  /** Fails when the node has died. */
  readonly untilDead: Effect.Effect<never, Failure>
}

/** Requests a stream. */
type Open = (target: string, accept: string) => Effect.Effect<StreamedReply, Failure, Scope.Scope>

const linesType = "application/x-ndjson"

/** A node that is alive sends progress at least this often. */
const progressMs = 2000
const silence = Duration.seconds(5)

export const loseStream = (url: string, reason: string): Unreachable =>
  new Unreachable({ message: `the connection to ${url} was lost: ${reason}` })

const decodeMessage = Schema.decodeUnknownEffect(Schema.fromJsonString(WatchMessageJson))

/** Passes on one `Progress` for each `wantedMs` without changes, and before a failure the last one held back. */
const thinProgress = (messages: OpenWatch["messages"], intervalMs: number, wantedMs: number): OpenWatch["messages"] => {
  let quietMs = 0
  let held: WatchMessage | undefined
  return messages.pipe(
    Stream.filter((message) => {
      const isHeld = message._tag === "Progress" && (quietMs += intervalMs) < wantedMs
      held = isHeld ? message : undefined
      if (!isHeld) quietMs = 0
      return !isHeld
    }),
    Stream.catch((failure) => Stream.concat(Stream.fromArray(held === undefined ? [] : [held]), Stream.fail(failure)))
  )
}

export const openWatch = Effect.fnUntraced(function*(
  url: string,
  open: Open,
  range: WatchRange,
  { initial, previous, progress, sinceRevision }: WatchOptions
): Effect.fn.Return<OpenWatch, Failure, Scope.Scope> {
  const wantedMs = progress === undefined ? Infinity : millisOf(progress)
  // The caller's interval is a multiple of this one.
  const intervalMs = Number.isFinite(wantedMs) ? Math.ceil(wantedMs / Math.ceil(wantedMs / progressMs)) : progressMs
  const query = { ...range, previous, progress: `${intervalMs}ms`, initial, sinceRevision }
  const { body, headers } = yield* open(withQuery("/v1/watch", query), linesType)
  const messages = body.pipe(
    Stream.timeoutOrElse({ duration: silence, orElse: () => Stream.fail(loseStream(url, "the node is silent")) }),
    Stream.decodeText,
    Stream.splitLines,
    Stream.mapEffect((line) =>
      Effect.mapError(decodeMessage(line), ({ message }) => loseStream(url, `unknown message: ${message}`))
    ),
    Stream.mapEffect((json): Effect.Effect<WatchMessage, Failure> => {
      const message = toWatchMessage(json) ?? loseStream(url, "the watch has failed")
      return message instanceof Error ? Effect.fail(message) : Effect.succeed(message)
    }),
    Stream.concat(Stream.suspend(() => Stream.fail(loseStream(url, "it was closed"))))
  )
  const revision = Number(headers.get("distkv-revision"))
  return {
    clusterId: headers.get("distkv-cluster") ?? undefined,
    revision: (Number.isSafeInteger(revision) ? revision : 0) as Revision,
    messages: thinProgress(messages, intervalMs, wantedMs)
  }
})

const EntryLine = Schema.Struct({ ...EntryJson.fields, value: Schema.String })
const decodeLine = Schema.decodeUnknownResult(Schema.fromJsonString(Schema.Union([EntryLine, ListedJson])))
const decodeRevision = Schema.decodeUnknownEffect(RevisionText)

const unreadable = ({ message }: { readonly message: string }) =>
  new Unreachable({ message: describeUnreadable(message) })

/** Returns null for the line that ends the list. */
const readLine = (line: string): Entry | Unreachable | null => {
  const json = decodeLine(line)
  if (Result.isFailure(json)) return unreadable(json.failure)
  if ("count" in json.success) return null
  const value = fromBase64(json.success.value)
  return value === null ? unreadable({ message: "a value is not base64" }) : entryFrom(json.success, value)
}

export const openRange = Effect.fnUntraced(function*(
  url: string,
  open: Open,
  { timeout, ...query }: EntriesOptions
): Effect.fn.Return<OpenRange, Failure, Scope.Scope> {
  const deadline = timeout === undefined ? undefined : `${Math.ceil(millisOf(timeout))}ms`
  const { body, headers, untilDead } = yield* open(withQuery("/v1/kv", { ...query, timeout: deadline }), linesType)
  const revision = yield* Effect.mapError(decodeRevision(headers.get("distkv-revision")), unreadable)
  let isComplete = false
  const decodeLines = (lines: ReadonlyArray<string>): Stream.Stream<Entry, Unreachable> => {
    const found: Array<Entry> = []
    for (const line of lines) {
      const entry = readLine(line)
      if (entry instanceof Unreachable) return Stream.concat(Stream.fromArray(found), Stream.fail(entry))
      isComplete = entry === null
      if (entry !== null) found.push(entry)
    }
    return Stream.fromArray(found)
  }
  const entries = body.pipe(
    Stream.interruptWhen(untilDead),
    Stream.decodeText,
    Stream.splitLines,
    Stream.chunks,
    Stream.flatMap(decodeLines),
    Stream.concat(
      Stream.suspend(() => isComplete ? Stream.empty : Stream.fail(loseStream(url, "it was closed too early")))
    )
  )
  return { revision, entries }
})
