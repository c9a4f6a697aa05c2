/**
 * `DistKv.getMany` over HTTP: one txn, if that can serve the call. Otherwise the first key is read as requested, and
 * the others at the revision of that read.
 */
import {
  type AtRevision,
  defaultTimeoutMs,
  type Entry,
  InvalidRequest,
  type ManyResult,
  millisOf,
  monotonicNow,
  Op,
  type ReadOptions
} from "@distkv/core/internal/contract"
import { Effect } from "effect"
import type { Failure } from "../calls/Link.ts"
import { tokenCalls } from "../TokenCalls.ts"
import { type Asker, perform } from "./Operation.ts"
import * as Store from "./StoreOperations.ts"

type Options = ReadOptions & AtRevision

/** The most bytes of the values of one call, as on a node. */
const manyBytes = 16 * 1024 * 1024
const concurrency = 8

const tooMuch = () =>
  new InvalidRequest({
    message: `one call reads at most ${manyBytes} bytes of values; read fewer keys at once`,
    tooLarge: true
  })

/** A txn is a linearizable read of the present. */
const suitsTxn = ({ atRevision, consistency = "linearizable", minRevision }: Options): boolean =>
  consistency === "linearizable" && minRevision === undefined && atRevision === undefined

/** An empty batch has a revision too, which is that of a read of any key that the caller may read. */
const findReadableKey = (asker: Asker, timeout: number): Effect.Effect<string, Failure> =>
  Effect.map(tokenCalls(asker).whoami({ timeout }), ({ prefixes }) => prefixes[0] ?? "-")

export const getMany = (
  asker: Asker,
  keys: ReadonlyArray<string>,
  options: Options = {}
): Effect.Effect<ManyResult, Failure> =>
  Effect.gen(function*() {
    const deadline = (yield* monotonicNow) +
      millisOf(options.timeout ?? defaultTimeoutMs)
    const left = Effect.map(monotonicNow, (now) => Math.max(1, Math.floor(deadline - now)))
    if (keys.length !== 1 && suitsTxn(options)) {
      const reads = () => Store.txn({ then: keys.map((key) => Op.get(key)) }, undefined)
      const txn = yield* Effect.result(perform(asker, reads, yield* left))
      if (txn._tag === "Success") {
        const entries = txn.success.responses as ReadonlyArray<Entry | null>
        return { entries, revision: txn.success.revision, consistency: "linearizable" }
      }
      // The limit of a txn counts the keys too.
      const { failure } = txn
      if (failure._tag !== "InvalidRequest" || failure.tooLarge !== true) return yield* Effect.fail(failure)
    }
    const read = (key: string, more: Options) =>
      Effect.flatMap(left, (timeout) => perform(asker, () => Store.get(key, { ...options, ...more }), timeout)).pipe(
        Effect.map(({ consistency, revision, ...entry }) => ({ entry: entry as Entry | null, consistency, revision })),
        Effect.catchTag("KeyNotFound", ({ consistency = "linearizable", revision }) =>
          Effect.succeed({ entry: null, consistency, revision }))
      )
    const [first = yield* findReadableKey(asker, yield* left), ...others] = keys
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
      return { entries: [entry, ...(yield* Effect.fromResult(rest))].slice(0, keys.length), revision, consistency }
    }
  })
