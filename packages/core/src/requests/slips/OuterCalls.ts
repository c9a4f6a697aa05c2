/**
 * The calls that one run of a transaction's function makes through the store's own handle, instead of `tx`.
 *
 * Invariant (I252): a write among them is not sent, and the run commits nothing. A call counts only while the run
 * lasts, and only if it is for the same store.
 */
import { type Latch, Result } from "effect"
import type { InvalidRequest } from "../../DistKvError.ts"
import { isWithin, type KeyInterval } from "../../domain/KeyInterval.ts"
import { invalid } from "../Checks.ts"
import type { DescribeCall } from "./Accesses.ts"

const stepOutside = "If it may repeat, wrap it in kv.outsideTransaction or, with Effect, in Transaction.outside"

/** The runs that have not ended. While there are none, a call need not look for its own. */
let openRuns = 0

export const hasOpenRuns = (): boolean => openRuns > 0

export class OuterCalls {
  readonly store: object
  /** That of the first write. It fails the transaction, since its caller may have caught it and lost the write. */
  refusal: InvalidRequest | undefined
  /** With Effect, the reads of `tx` and the `ops` of jobs that have no answer yet. Each opens when it has one. */
  readonly openReads: Set<Latch.Latch> = new Set()
  /** The run within which this one's transaction was started. */
  private parent: OuterCalls | undefined
  private reads: { readonly keys: Set<string>; readonly ranges: Array<KeyInterval> } | null = null
  private holders = 1

  constructor(store: object, parent: OuterCalls | undefined) {
    this.store = store
    this.parent = parent
    openRuns++
  }

  get hasRead(): boolean {
    return this.reads !== null
  }

  /** The innermost run of this store that has not ended. */
  findOpen(store: object): OuterCalls | undefined {
    return this.store === store && this.holders > 0 ? this : this.parent?.findOpen(store)
  }

  /** Refuses a write, and notes a read. Arguments that cannot be described are left for the store to refuse. */
  check(describe: DescribeCall, argument?: unknown): InvalidRequest | undefined {
    const access = Result.getOrNull(Result.try(() => describe(argument as never)))
    if (access?._tag === "Write") {
      const cause = `a transaction ${access.what}, which would repeat with each of its runs, so nothing was changed`
      const refusal = invalid(`${cause}. ${access.remedy}. ${stepOutside}`)
      this.refusal ??= refusal
      return refusal
    }
    if (access !== null) {
      const { keys, ranges } = this.reads ??= { keys: new Set(), ranges: [] }
      for (const key of access.keys) keys.add(key)
      ranges.push(...access.ranges)
    }
    return undefined
  }

  hasReadKey(key: string): boolean {
    return this.reads !== null && (this.reads.keys.has(key) || this.reads.ranges.some((range) => isWithin(range, key)))
  }

  /** The run lasts until one more `release`. */
  hold(): void {
    this.holders++
  }

  /** A timer or fiber that the function has started may keep this object, so at the end it lets go of all others. */
  release(): void {
    if (--this.holders > 0) return
    openRuns--
    this.reads = null
    this.parent = undefined
  }
}
