/**
 * Brings this replica's key space up to the end of the journal. Voters do so regularly, so that taking over needs no
 * loading. It reads the node's own state, which holds only what is committed.
 *
 * Pieces never change, so reading needs no snapshot. The owner may delete them after a new image, and then the reading
 * begins again with that one.
 */
import type { Compacted, Entry, ReadError } from "@distkv/core"
import { Data, Effect } from "effect"
import type { CallRunner, RunnerFailed } from "../execution/CallRunner.ts"
import type { Applied, RecordKind, RunnerStats } from "../execution/Runner.ts"
import type { KeyTotals } from "../state/EngineOptions.ts"
import * as Layout from "./Layout.ts"
import type { MaxMemory } from "./MaxMemory.ts"
import { paceWrite } from "./paceWrite.ts"
import { TotalsCheck } from "./TotalsCheck.ts"

/** A place in the log. */
export interface Position {
  /** The number of the last piece, and the revision that wrote it. Both are 0 in an empty log. */
  readonly piece: number
  readonly revision: number
  /** The size of all pieces up to here. */
  readonly bytes: number
}

/** This replica has too little memory for the keys, and has given up those that it had read. */
export class KeysTooLarge extends Data.TaggedError("KeysTooLarge")<{ readonly message: string }> {}

type ReplayError = ReadError | Compacted | RunnerFailed | KeysTooLarge | Layout.JournalDamaged

const stale = { consistency: "stale" } as const

/** The calls of `DistKv` that reading the journal takes. */
export interface JournalStore {
  readonly getMany: (
    keys: ReadonlyArray<string>,
    options: typeof stale & { readonly minRevision: number | undefined }
  ) => Effect.Effect<{ readonly entries: ReadonlyArray<Entry | null> }, ReadError | Compacted>
  readonly list: (
    range: typeof stale & { readonly from: string; readonly after?: string | undefined; readonly to: string }
  ) => Effect.Effect<{ readonly entries: ReadonlyArray<Entry>; readonly more: boolean }, ReadError | Compacted>
}

export class Replayer {
  /** The runner's key space is that of the log up to here. Null if it may be anything else, and must be loaded anew. */
  position: Position | null = null
  stats: RunnerStats | null = null
  /** True while the key space is loaded from the beginning. */
  isLoading = false
  readonly #kv: JournalStore
  readonly #run: CallRunner
  readonly #maxMemory: Pick<MaxMemory, "describeExcess">
  readonly #totals = new TotalsCheck()
  #records = new Layout.RecordAssembler()

  constructor(kv: JournalStore, run: CallRunner, maxMemory: Pick<MaxMemory, "describeExcess">) {
    this.#maxMemory = maxMemory
    this.#kv = kv
    this.#run = run
  }

  /** Reads the journal to its end. Only one fiber may do so at a time. */
  readonly catchUp: Effect.Effect<void, ReplayError> = Effect.gen({ self: this }, function*() {
    yield* this.#readToEnd()
    const image = yield* this.readImage()
    const difference = this.#totals.isDue(image) ? this.#totals.findDifference(image) : undefined
    if (difference === undefined) return
    yield* Effect.logError(
      `this node's Redis keys differ from the owner's, so it loads them again: it had ${difference}`
    )
    this.position = null
    yield* this.#readToEnd()
    const lasting = this.#totals.findDifference(image)
    if (lasting === undefined) return
    yield* Effect.logError(
      `the stored Redis keys differ from the owner's too, so restart the owner: they are ${lasting}`
    )
  }).pipe(
    Effect.onError(() => Effect.sync(() => void (this.position = null))),
    Effect.ensuring(Effect.sync(() => void (this.isLoading = false)))
  )

  readonly #readToEnd = Effect.fnUntraced(function*(this: Replayer) {
    const { position } = this
    if (position !== null && (yield* this.#follow(position))) return
    this.isLoading = true
    this.position = null
    while (this.position === null) {
      const image = yield* this.readImage()
      this.position = yield* Effect.catchTag(
        this.#load(image),
        "JournalDamaged",
        (damage) => Effect.flatMap(this.readImage(), ({ upTo }) => upTo === image.upTo ? damage : Effect.succeed(null))
      )
    }
  })

  /** Before a claim: checks what following the log does not see: the keys before the log, and its beginning. */
  readonly checkKeys: Effect.Effect<void, ReplayError> = Effect.gen({ self: this }, function*() {
    const { pieces, upTo } = yield* this.readImage()
    const [first, last] = [Layout.imagePieceKey(upTo, 1), Layout.imagePieceKey(upTo, pieces)]
    let found = 0
    const range = { from: Layout.prefix, to: Layout.logKey(1), keysOnly: true, ...stale }
    for (let after: string | undefined, more = true; more;) {
      const page = yield* this.#kv.list({ ...range, after })
      const foreign = page.entries.find(({ key }) => !Layout.isJournalKey(key))
      if (foreign !== undefined) return yield* Layout.foreignKey(foreign.key)
      after = page.entries.at(-1)?.key
      more = page.more
      found += page.entries.filter(({ key }) => key >= first && key <= last).length
    }
    if (found === pieces && (this.position?.piece === 0 || (yield* this.#findRevision(Math.max(upTo, 1))) > 0)) return
    // Loading tells damage from a new image.
    this.position = null
    yield* this.catchUp
  })

  /** Waits until the node's state has `minRevision`. */
  readImage(minRevision?: number): Effect.Effect<Layout.ImageRecord, ReplayError> {
    const read = this.#kv.getMany([Layout.imageKey], { ...stale, minRevision })
    return Effect.flatMap(read, ({ entries }) => Layout.decodeImage(entries[0]))
  }

  /** Returns false if the log does not continue at this position, because it was trimmed or replaced. */
  readonly #follow = Effect.fnUntraced(function*(this: Replayer, from: Position) {
    const end = yield* Effect.catchTag(this.#replayLog(from), "JournalDamaged", () => Effect.succeed(null))
    if (end === null || (yield* this.#findRevision(from.piece)) !== from.revision) return false
    this.position = end
    return true
  })

  readonly #load = Effect.fnUntraced(function*(this: Replayer, image: Layout.ImageRecord) {
    const { logBytes, pieces, recencyPieces = 0, upTo } = image
    yield* this.#run("reset")
    this.#records = new Layout.RecordAssembler()
    this.#totals.clear()
    yield* this.#apply([], Layout.imageKey)
    const keyOf = (i: number): string => Layout.imagePieceKey(upTo, i)
    const end = yield* this.#replay({ piece: 0, revision: 0, bytes: 0 }, keyOf, keyOf(pieces + 1))
    if (end.piece < pieces || this.#records.isWithinRecord) return yield* Layout.missingKey(keyOf(end.piece + 1))
    if (recencyPieces > 0) yield* this.#replay(end, keyOf, keyOf(pieces + recencyPieces + 1), "recency")
    const revision = yield* this.#findRevision(upTo)
    if (upTo > 0 && revision === 0) return yield* Layout.missingKey(Layout.logKey(upTo))
    this.#totals.add(upTo, { keys: this.stats!.keys, bytes: this.stats!.imageBytes })
    return yield* this.#replayLog({ piece: upTo, revision, bytes: logBytes })
  })

  #findRevision(piece: number): Effect.Effect<number, ReplayError> {
    const range = { from: Layout.logKey(piece), to: Layout.logKey(piece + 1), keysOnly: true, ...stale }
    return Effect.map(this.#kv.list(range), ({ entries }) => entries[0]?.modRevision ?? 0)
  }

  #replayLog(from: Position): Effect.Effect<Position, ReplayError> {
    return this.#replay(from, Layout.logKey, Layout.prefixEnd)
  }

  /** Applies the pieces after a position, up to the key `to`. */
  readonly #replay = Effect.fnUntraced(
    function*(this: Replayer, from: Position, keyOf: (piece: number) => string, to: string, kind?: RecordKind) {
      let { bytes, piece, revision } = from
      for (let after = keyOf(piece);;) {
        const { entries, more } = yield* this.#kv.list({ from: Layout.prefix, after, to, ...stale })
        const records = new Map<number, Uint8Array>()
        for (const entry of entries) {
          if (entry.key === Layout.ownerKey) continue
          if (entry.key !== keyOf(++piece)) {
            return yield* Layout.isJournalKey(entry.key)
              ? Layout.missingKey(keyOf(piece))
              : Layout.foreignKey(entry.key)
          }
          const record = this.#records.add(entry)
          if (record instanceof Layout.JournalDamaged) return yield* record
          if (record !== undefined) records.set(piece, record)
          bytes += Layout.measurePiece(entry.value)
          revision = entry.modRevision
        }
        const totals = records.size > 0 ? yield* this.#apply([...records.values()], keyOf(piece), kind) : []
        const logPieces = keyOf === Layout.logKey ? [...records.keys()] : []
        for (const [i, last] of logPieces.entries()) this.#totals.add(last, totals[i]!)
        if (!more) return { piece, revision, bytes }
        after = entries.at(-1)!.key
      }
    }
  )

  #apply(
    records: ReadonlyArray<Uint8Array>,
    lastKey: string,
    kind?: RecordKind
  ): Effect.Effect<ReadonlyArray<KeyTotals>, ReplayError> {
    const bytes = records.reduce((sum, { length }) => sum + length, 0)
    const apply = Effect.catchIf(
      this.#run("apply", records, kind),
      ({ isOutOfMemory }) => isOutOfMemory === true,
      () =>
        Effect.succeed<Applied>({
          _tag: "OutOfMemory",
          keyBytes: this.stats?.usedMemory ?? 0,
          reason: "the heap is full"
        })
    )
    return Effect.flatMap(apply, (result): Effect.Effect<ReadonlyArray<KeyTotals>, ReplayError> => {
      if (result._tag === "Applied") return Effect.as(paceWrite(bytes, this.stats = result.stats), result.totals)
      if (result._tag === "Damaged") {
        return Layout.unreadable(`a record up to the store's key ${lastKey} (${result.flaw})`)
      }
      this.stats = null
      const message = this.#maxMemory.describeExcess(result.keyBytes, result.reason)
      return Effect.andThen(this.#run("reset"), new KeysTooLarge({ message }))
    })
  }
}
