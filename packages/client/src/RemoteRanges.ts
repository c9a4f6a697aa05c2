/** Reads of whole ranges over HTTP: a stream of lines, which goes on at another node if the connection is lost. */
import {
  type DistKv,
  type EntriesOptions,
  type Entry,
  InvalidRequest,
  millisOf,
  Requests,
  type ServiceError
} from "@distkv/core/internal/contract"
import { Duration, Effect, Schema, Stream } from "effect"
import type { ClientOptions } from "./connections/ClientOptions.ts"
import { type Endpoint, endpointsOf } from "./connections/Endpoint.ts"
import { EntryJson, ListedJson, RevisionText, toEntry } from "./contract/Wire.ts"
import { Unreachable } from "./Endpoints.ts"
import type { Probing } from "./http/Liveness.ts"
import { withQuery } from "./http/Operation.ts"
import { asReadError, orCompacted } from "./RemoteErrors.ts"
import { askForStream, reasonOf } from "./StoreCopy.ts"

const second = Duration.seconds(1)

/** A node may copy the range to a file before it sends the first byte, so only a dead node makes the request fail. */
export const probing: Probing = {
  every: Duration.times(second, 5),
  patience: Duration.times(second, 5),
  silence: Duration.times(second, 60)
}

const decodeLine = Schema.decodeUnknownEffect(Schema.fromJsonString(Schema.Union([EntryJson, ListedJson])))
const decodeRevision = Schema.decodeUnknownEffect(RevisionText)

/** The part of the range that is left. `atRevision` is set once the first node has answered. */
interface Rest {
  readonly options: EntriesOptions
  readonly endpoints: ReadonlyArray<Endpoint>
  /** Attempts in a row that brought no entry. */
  readonly failures: number
}

const unreadable = (reason: string) =>
  new Unreachable({ message: `the reply does not come from a distkv node: ${reason}` })

const tooOld = new InvalidRequest({
  message: "this node's version is too old to send a range of any size; upgrade the node, or use pages"
})

/** Reads the rest from the first endpoint that answers. */
const read = ({ endpoints, failures, options }: Rest): Stream.Stream<Entry, ServiceError | Unreachable> => {
  let { after, atRevision } = options
  let isComplete = false
  let hasAdvanced = false
  const { timeout, ...query } = options
  const target = withQuery("/v1/kv", {
    ...query,
    ...(timeout === undefined
      ? {}
      : { timeout: `${Math.ceil(millisOf(timeout))}ms` })
  })
  const lines = Effect.gen(function*() {
    const reply = yield* askForStream(endpoints, target, { accept: "application/x-ndjson" }, probing)
    // The first release answers with a page.
    if (reply.headers["content-type"] !== "application/x-ndjson") return yield* tooOld
    atRevision ??= yield* Effect.mapError(
      decodeRevision(reply.headers["distkv-revision"]),
      ({ message }) => unreadable(message)
    )
    return Stream.fromAsyncIterable(
      reply.body,
      (cause) => new Unreachable({ message: `the connection to ${reply.endpoint} was lost: ${reasonOf(cause)}` })
    ).pipe(Stream.interruptWhen(reply.untilDead), Stream.decodeText, Stream.splitLines)
  })
  const entries = Stream.unwrap(lines).pipe(
    Stream.mapEffect((line) => Effect.mapError(decodeLine(line), ({ message }) => unreadable(message))),
    Stream.filter((line) => {
      if (!("count" in line)) return true
      isComplete = true
      return false
    }),
    Stream.map((line) => {
      const entry = toEntry(line as EntryJson)
      after = entry.key
      hasAdvanced = true
      return entry
    })
  )
  const goOn = (lost: Unreachable): Stream.Stream<Entry, ServiceError | Unreachable> => {
    const tried = hasAdvanced ? 0 : failures + 1
    // No node has answered at all, or none of them for long enough.
    if (atRevision === undefined || tried >= endpoints.length) return Stream.fail(lost)
    const others = [...endpoints.slice(1), ...endpoints.slice(0, 1)]
    return read({ options: { ...options, after, atRevision }, endpoints: others, failures: tried })
  }
  return entries.pipe(
    Stream.concat(
      Stream.suspend(() =>
        isComplete ? Stream.empty : Stream.fail(new Unreachable({ message: "the connection was closed too early" }))
      )
    ),
    Stream.catch((error) => error._tag === "Unreachable" ? goOn(error) : Stream.fail(error))
  )
}

/** All entries of a range, with the errors of calls over HTTP. */
export const readRangeAt = (
  endpoints: ReadonlyArray<Endpoint>,
  options: EntriesOptions
): Stream.Stream<Entry, ServiceError | Unreachable> => {
  const checks = [
    Requests.deadlineOf("entries", options),
    Requests.pageOf(options),
    Requests.demandOf(options),
    Requests.atOf(options)
  ]
  const refusal = checks.find((check) => check instanceof InvalidRequest)
  if (refusal !== undefined) return Stream.fail(refusal)
  return Stream.suspend(() => read({ options, endpoints, failures: 0 }))
}

/** All entries of a range, from the nodes with these URLs or options. */
export const readRange = (
  nodes: ReadonlyArray<string> | ClientOptions,
  options: EntriesOptions
): Stream.Stream<Entry, ServiceError | Unreachable> =>
  Stream.unwrap(Effect.map(Effect.fromResult(endpointsOf(nodes)), (endpoints) => readRangeAt(endpoints, options)))

/** `DistKv.entries` over these endpoints. */
export const entriesOver = (endpoints: ReadonlyArray<Endpoint>): DistKv["Service"]["entries"] => (options = {}) =>
  Stream.mapError(readRangeAt(endpoints, options), orCompacted(asReadError))
