/** Reads the store for one run of a transaction. The first read is linearizable, and all others use its revision. */
import { Effect, Iterable, Latch, Semaphore } from "effect"
import type { AtRevision, CallOptions, DistKv, ListOptions, ListResult, ReadInfo } from "../DistKv.ts"
import { Compacted, type ReadError } from "../DistKvError.ts"
import { maxTxnOperations, maxWideTxnOperations } from "../domain/Command.ts"
import type { Entry } from "../domain/Entry.ts"
import type { Revision } from "../domain/Position.ts"
import { outsideOfRun } from "../requests/slips/FiberCalls.ts"
import type { Deadline } from "./Deadline.ts"
import type { EndedReads } from "./EndedReads.ts"
import type { ReadSet } from "./ReadSet.ts"
import { repeatIfShed } from "./ShedCalls.ts"

export type Store = Pick<DistKv["Service"], "getMany" | "list" | "txn">

export class RevisionReader {
  revision: Revision | undefined
  /** True once a read has failed because the history of `revision` is gone. */
  isCompacted = false
  private readonly kv: Store
  private readonly deadline: Deadline
  private readonly ended: EndedReads
  private readonly found: ReadSet["entries"]
  /** The keys for the next `getMany`. */
  private readonly wanted = new Set<string>()
  private batchSize: number = maxWideTxnOperations
  /** Opens after a read of very many keys. The semaphore would take a turn of the event loop for each caller. */
  private wideRead: Latch.Latch | null = null
  private readonly oneAtATime = Semaphore.makeUnsafe(1)

  constructor(kv: Store, deadline: Deadline, reads: ReadSet, ended: EndedReads) {
    this.ended = ended
    this.kv = kv
    this.deadline = deadline
    this.found = reads.entries
  }

  /** Keys that are asked for before the Effect runs share its read. */
  get(key: string): Effect.Effect<Entry | null, ReadError | Compacted> {
    const { found, wanted } = this
    const known = found.get(key)
    if (known !== undefined) return Effect.succeed(known)
    wanted.add(key)
    const readWanted = Effect.suspend(() => found.has(key) ? Effect.void : this.fetchWithOthers(key))
    const inTurn = this.oneAtATime.withPermit(readWanted)
    const reading = Effect.suspend(() =>
      this.wideRead === null ? inTurn : Effect.flatMap(this.wideRead.await, () => found.has(key) ? Effect.void : inTurn)
    )
    return Effect.map(reading, () => found.get(key) ?? null)
  }

  list(options: ListOptions): Effect.Effect<ListResult, ReadError | Compacted> {
    const page = Effect.suspend(() => this.read((at) => this.kv.list({ ...options, ...at }), options))
    return this.revision === undefined ? this.oneAtATime.withPermit(page) : page
  }

  /** Reads these keys with one call, after an earlier read has fixed the revision. */
  getMany(keys: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<Entry | null>, ReadError | Compacted> {
    const unknown = keys.filter((key) => !this.found.has(key))
    const reading = unknown.length === 0 ? Effect.void : this.fetch(unknown)
    return Effect.map(reading, () => keys.map((key) => this.found.get(key) ?? null))
  }

  /** Ends this run as a compaction does, because what it needs can be read only from a later revision on. */
  startOver(readableFrom: number): Effect.Effect<never, Compacted> {
    this.isCompacted = true
    return Effect.fail(new Compacted({ compactRevision: readableFrom as Revision }))
  }

  private fetchWithOthers(key: string): Effect.Effect<void, ReadError | Compacted> {
    const { wanted } = this
    wanted.delete(key)
    const others = Array.from(Iterable.take(wanted, this.batchSize - 1))
    for (const other of others) wanted.delete(other)
    const isWide = others.length >= maxTxnOperations
    return Effect.catch(isWide ? this.fetchWide([key, ...others]) : this.fetch([key, ...others]), (error) => {
      if (error._tag !== "InvalidRequest" || others.length === 0) return Effect.fail(error)
      // Together, the values may be too large, or the caller may lack the right to one of the others.
      if (!isWide) return this.fetch([key])
      // Smaller batches may still fit.
      this.batchSize = maxTxnOperations
      for (const other of others) wanted.add(other)
      return this.fetchWithOthers(key)
    })
  }

  private fetchWide(keys: ReadonlyArray<string>): Effect.Effect<void, ReadError | Compacted> {
    return Effect.acquireUseRelease(
      Effect.sync(() => this.wideRead = Latch.makeUnsafe()),
      () => this.fetch(keys),
      (latch) => latch.open
    )
  }

  private fetch(keys: ReadonlyArray<string>): Effect.Effect<void, ReadError | Compacted> {
    return Effect.map(
      this.read((at) => this.kv.getMany(keys, at)),
      ({ entries }) => keys.forEach((key, i) => this.found.set(key, entries[i] ?? null))
    )
  }

  private read<A extends ReadInfo & { readonly entries: ReadonlyArray<Entry | null> }>(
    call: (options: AtRevision & CallOptions) => Effect.Effect<A, ReadError | Compacted>,
    range?: ListOptions
  ): Effect.Effect<A, ReadError | Compacted> {
    if (this.revision === undefined) return this.send(call)
    return Effect.tap(
      this.send(call),
      ({ entries }) =>
        Effect.flatMapEager(
          this.ended.check(entries, range),
          (from) => from === undefined ? Effect.void : this.startOver(from)
        )
    )
  }

  private send<A extends ReadInfo>(
    call: (options: AtRevision & CallOptions) => Effect.Effect<A, ReadError | Compacted>
  ): Effect.Effect<A, ReadError | Compacted> {
    const { deadline } = this
    const send = () => outsideOfRun(call({ atRevision: this.revision, timeout: deadline.timeout() }))
    return Effect.mapBoth(repeatIfShed(deadline, send), {
      onSuccess: (result) => {
        this.revision ??= result.revision
        return result
      },
      onFailure: (error) => {
        if (error._tag === "Compacted") this.isCompacted = true
        return error
      }
    })
  }
}
