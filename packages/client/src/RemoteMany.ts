/**
 * `DistKv.getMany` over HTTP: one txn, if that can serve the call. Otherwise the first key is read as requested, and
 * the others at the revision of that read.
 */
import {
  type AtRevision,
  type Compacted,
  type Entry,
  InvalidRequest,
  type ManyResult,
  millisOf,
  monotonicNow,
  Op,
  type ReadError,
  type ReadOptions
} from "@distkv/core/internal/contract"
import { Duration, Effect } from "effect"
import type { DistKvClient } from "./DistKvClient.ts"
import { asGetError, asReadError, orCompacted } from "./RemoteErrors.ts"

type Options = ReadOptions & AtRevision

/** The most bytes of the values of one call, as on a node. */
const manyBytes = 16 * 1024 * 1024
const concurrency = 8
const defaultTimeout = Duration.seconds(5)

const tooMuch = () =>
  new InvalidRequest({
    message: `one call reads at most ${manyBytes} bytes of values; read fewer keys at once`,
    tooLarge: true
  })

/** A txn is a linearizable read of the present. */
const suitsTxn = ({ atRevision, consistency = "linearizable", minRevision }: Options): boolean =>
  consistency === "linearizable" && minRevision === undefined && atRevision === undefined

export const getMany = (client: typeof DistKvClient.Service) =>
(
  keys: ReadonlyArray<string>,
  options: Options = {}
): Effect.Effect<ManyResult, ReadError | Compacted> =>
  Effect.gen(function*() {
    const deadline = (yield* monotonicNow) +
      millisOf(options.timeout ?? defaultTimeout)
    const left = Effect.map(monotonicNow, (now) => Math.max(1, Math.floor(deadline - now)))
    if (keys.length > 1 && suitsTxn(options)) {
      const txn = yield* Effect.result(client.txn({ then: keys.map((key) => Op.get(key)) }, { timeout: yield* left }))
      if (txn._tag === "Success") {
        return { entries: txn.success.responses, revision: txn.success.revision, consistency: "linearizable" }
      }
      // An older node has no txns, and the limit of a txn counts the keys too.
      const { failure } = txn
      const isUnfit = failure._tag === "NotFound" || (failure._tag === "InvalidRequest" && failure.tooLarge === true)
      if (!isUnfit) return yield* asReadError(failure)
    }
    const read = (key: string, more: Options) =>
      Effect.flatMap(left, (timeout) => client.get(key, { ...options, ...more, timeout })).pipe(
        Effect.map(({ consistency, revision, ...entry }) => ({ entry: entry as Entry | null, consistency, revision })),
        Effect.mapError(orCompacted(asGetError)),
        Effect.catchTag("KeyNotFound", ({ consistency = "linearizable", revision }) =>
          Effect.succeed({ entry: null, consistency, revision }))
      )
    const [first = "", ...others] = keys
    while (true) {
      const { consistency, entry, revision } = yield* read(first, {})
      let bytes = entry?.value.length ?? 0
      const readOther = (key: string) =>
        Effect.flatMap(read(key, { atRevision: revision }), (other) => {
          bytes += other.entry?.value.length ?? 0
          return bytes > manyBytes ? Effect.fail(tooMuch()) : Effect.succeed(other.entry)
        })
      const rest = yield* Effect.result(Effect.forEach(others, readOther, { concurrency }))
      // The history was cut just now, so the present is read again.
      const isCut = rest._tag === "Failure" && rest.failure._tag === "Compacted" && options.atRevision === undefined
      if (isCut && (yield* left) > 1) {
        continue
      }
      return { entries: [entry, ...(yield* Effect.fromResult(rest))], revision, consistency }
    }
  })
