/**
 * Stores records in transactions. Each step reads its keys, and then writes those that need it. A step that has failed
 * begins again with the read, so it is safe to repeat, even if its write has taken effect.
 */
import type { ClientError, DistKvClient } from "@distkv/client"
import { type Entry, Guard, InvalidRequest, maxTxnOperations, Op, type ServiceError } from "@distkv/core"
import { isTransient, retryStep } from "@distkv/core/internal"
import { type Duration, Effect, Result } from "effect"
import { nameInput } from "../streams/Input.ts"
import type { ImportRecord } from "./Records.ts"
import { describePlace } from "./Splitter.ts"
import type { Tally, Verdict } from "./Tally.ts"

export interface WriteFlags {
  readonly file: string
  readonly overwrite: boolean
  readonly allowEmpty: boolean
  readonly dryRun: boolean
  readonly timeout: Duration.Duration | undefined
}

export type StoreError = ClientError | ServiceError
type Store = DistKvClient["Service"]
type Batch = ReadonlyArray<ImportRecord>

/** A step takes no further record beyond this size. It has at most 128 of them. */
const stepBytes = 256 * 1024

/** The number of steps that run at once. */
const concurrentSteps = 8

/** A key that will end does not stand in for a permanent one, nor the reverse. */
const isEqual = ({ leftMs, value }: ImportRecord, entry: Entry): boolean =>
  entry.leaseId === null && (entry.ttl === undefined) === (leftMs === null) && Buffer.compare(value, entry.value) === 0

const isWritten = (verdict: Verdict): boolean => verdict === "new" || verdict === "replaced"

/** True if the node refuses what a step contains, and not who sends it. */
const isRefusal = (error: StoreError): error is InvalidRequest =>
  error._tag === "InvalidRequest" && error.denied === undefined

const toSet = ({ key, leftMs, value }: ImportRecord): Op => ({
  set: leftMs === null ? { key, value } : { key, value, ttl: leftMs }
})

export class BatchWriter {
  readonly #store: Store
  readonly #flags: WriteFlags
  readonly #tally: Tally
  readonly #report: (waitsFor?: string) => void
  #batches: Array<Array<ImportRecord>> = []
  #lastBatchBytes = 0
  readonly #keys = new Set<string>()
  /** Until a node has answered, an unreachable one more likely means a wrong address than a failover. */
  #hasReachedNode = false

  /** `report` is called after each step, and before each pause with the tag of the error. */
  constructor(store: Store, flags: WriteFlags, tally: Tally, report: (waitsFor?: string) => void) {
    this.#store = store
    this.#flags = flags
    this.#tally = tally
    this.#report = report
  }

  /**
   * Fails if the node refuses the record, for example because of its limit for values. It changes nothing, since the
   * guards contradict each other.
   */
  check(record: ImportRecord): Effect.Effect<void, StoreError> {
    const txn = { if: [Guard.absent(record.key), Guard.present(record.key)], then: [toSet(record)] }
    return Effect.mapError(
      Effect.asVoid(this.#retry(this.#store.txn(txn, { timeout: this.#flags.timeout }))),
      (error) => this.#locate(error, record)
    )
  }

  /** Stores the records now or at a later call. Those with the same key take effect in their order. */
  readonly add = Effect.fnUntraced({ self: this }, function*(records: Batch): Effect.fn.Return<void, StoreError> {
    for (const record of records) {
      const bytes = record.key.length + record.value.length
      const isFull = this.#batches.at(-1)?.length === maxTxnOperations || this.#lastBatchBytes + bytes > stepBytes
      if (this.#keys.has(record.key) || (isFull && this.#batches.length === concurrentSteps)) yield* this.flush()
      if (isFull || this.#batches.length === 0) {
        this.#batches.push([])
        this.#lastBatchBytes = 0
      }
      this.#batches.at(-1)!.push(record)
      this.#lastBatchBytes += bytes
      this.#keys.add(record.key)
    }
  })

  /** Stores all records that were added. If a step fails, the others finish first, so that the tally is right. */
  flush(): Effect.Effect<void, StoreError> {
    return Effect.suspend(() => {
      const steps = this.#batches.splice(0).map((batch) => Effect.result(this.#storeBatch(batch)))
      this.#keys.clear()
      return Effect.flatMap(Effect.all(steps, { concurrency: "unbounded" }), (results) => {
        const errors = results.filter(Result.isFailure).map(({ failure }) => failure)
        const error = errors.find(({ applied }) => applied === "unknown") ?? errors[0]
        return error === undefined ? Effect.void : Effect.fail(error)
      })
    })
  }

  /** A refused batch is halved. That finds the record at fault, and also helps if the existing values are too large. */
  #storeBatch(batch: Batch): Effect.Effect<void, StoreError> {
    const sent = new Map<string, Verdict>()
    return Effect.catch(this.#retry(this.#attempt(batch, sent)), (error) => {
      if (sent.size > 0) this.#tally.mayHaveStoredMore = true
      if (!isRefusal(error)) return Effect.fail(error)
      if (batch.length === 1) {
        return error.duplicate === undefined
          ? Effect.fail(this.#locate(error, batch[0]!))
          : Effect.sync(() => this.#tally.skipDuplicate(batch[0]!.key))
      }
      const half = batch.length >> 1
      return Effect.forEach([batch.slice(0, half), batch.slice(half)], (part) => this.#storeBatch(part), {
        discard: true
      })
    })
  }

  /** `sent` has the verdicts of earlier attempts that may have written. Their keys now look equal, but were not. */
  readonly #attempt = Effect.fnUntraced({ self: this }, function*(
    batch: Batch,
    sent: Map<string, Verdict>
  ): Effect.fn.Return<void, StoreError> {
    const { dryRun, timeout } = this.#flags
    while (true) {
      const { responses } = yield* this.#store.txn({ then: batch.map(({ key }) => Op.get(key)) }, { timeout })
      const verdicts = batch.map((record, i) => this.#judge(record, responses[i] ?? null))
      const writes = dryRun ? [] : batch.filter((_, i) => isWritten(verdicts[i]!))
      if (writes.length > 0) {
        // A key that someone has created since the read is judged again.
        const guards = writes.flatMap((record) => this.#mayReplace(record) ? [] : [Guard.absent(record.key)])
        const written = yield* Effect.result(this.#store.txn({ if: guards, then: writes.map(toSet) }, { timeout }))
        if (Result.isFailure(written)) {
          if (written.failure.applied === "unknown") {
            for (const [i, verdict] of verdicts.entries()) if (isWritten(verdict)) sent.set(batch[i]!.key, verdict)
          }
          return yield* Effect.fail(written.failure)
        }
        if (!written.success.succeeded) continue
      }
      for (const [i, verdict] of verdicts.entries()) {
        this.#tally.verdicts[verdict === "equal" ? sent.get(batch[i]!.key) ?? verdict : verdict]++
      }
      return this.#report()
    }
  })

  #judge(record: ImportRecord, entry: Entry | null): Verdict {
    if (entry === null) return "new"
    if (isEqual(record, entry)) return "equal"
    return this.#mayReplace(record) ? "replaced" : "kept"
  }

  #mayReplace({ value }: ImportRecord): boolean {
    return this.#flags.overwrite && (value.length > 0 || this.#flags.allowEmpty)
  }

  /** If it gives up, an unknown outcome of an earlier attempt is reported, since that one may have written. */
  #retry<A>(step: Effect.Effect<A, StoreError>): Effect.Effect<A, StoreError> {
    let unknown: StoreError | undefined
    const isPassing = (error: StoreError): boolean =>
      error._tag === "Unreachable" ? this.#hasReachedNode : isTransient(error)
    return retryStep(step, {
      isRepeated: (error) => {
        if (error._tag !== "Unreachable") this.#hasReachedNode = true
        if (error.applied === "unknown") unknown = error
        return isPassing(error)
      },
      onWait: ({ _tag }) => this.#report(_tag)
    }).pipe(
      Effect.tap(() => Effect.sync(() => this.#hasReachedNode = true)),
      Effect.mapError((error) => isPassing(error) ? unknown ?? error : error)
    )
  }

  #locate(error: StoreError, record: ImportRecord): StoreError {
    if (!isRefusal(error)) return error
    const reason = error.message.replace(/^(if|then)\[\d+\]: /, "")
    const message = `${nameInput(this.#flags.file)}, ${describePlace(record)}: ${reason}`
    return new InvalidRequest({ message, ...(error.tooLarge === true && { tooLarge: true }) })
  }
}
