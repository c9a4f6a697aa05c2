/**
 * The calls that one run of a transaction's function makes through the store's own handle, instead of `tx`.
 *
 * Invariant (I252): such a call is executed as anywhere else. It is noted only while the run lasts, and only if it is
 * for the same store.
 */
import { Effect, type Latch, Result } from "effect"
import { isWithin, type KeyInterval } from "../../domain/KeyInterval.ts"
import type { DescribeCall } from "./Accesses.ts"
import { type CallSite, warnOfSlip } from "./SlipWarnings.ts"

/** Further reads of one run are not noted. */
const maxKeys = 10_000
const maxRanges = 16

export const repeatsWithEachRun = "That is no part of the transaction, and repeats with each of its runs"

/** The runs that have not ended. While there are none, a call need not look for its own. */
let openRuns = 0

export const hasOpenRuns = (): boolean => openRuns > 0

interface Reads {
  readonly keys: Map<string, CallSite>
  readonly ranges: Array<readonly [KeyInterval, CallSite]>
}

export class OuterCalls {
  readonly store: object
  /** Includes the earlier runs of the same transaction. */
  hasWritten = false
  /** With Effect, the reads of `tx` and the `ops` of jobs that have no answer yet. Each opens when it has one. */
  readonly openReads: Set<Latch.Latch> = new Set()
  /** The run within which this one's transaction was started. */
  private parent: OuterCalls | undefined
  private reads: Reads | null = null
  private isOver = false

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
    return this.store === store && !this.isOver ? this : this.parent?.findOpen(store)
  }

  /** Returns the warning to log, if any. Arguments that cannot be described are left for the store to refuse. */
  note(describe: DescribeCall, argument: unknown, site: CallSite = {}): Effect.Effect<void> {
    const access = Result.getOrNull(Result.try(() => describe(argument as never)))
    if (access === null) return Effect.void
    if (access._tag === "Write") {
      this.hasWritten = true
      return warnOfSlip(this.store, access.what, `${repeatsWithEachRun}. ${access.remedy}`, site)
    }
    const { keys, ranges }: Reads = this.reads ??= { keys: new Map(), ranges: [] }
    for (const key of access.keys) if (keys.size < maxKeys && !keys.has(key)) keys.set(key, site)
    for (const range of access.ranges) if (ranges.length < maxRanges) ranges.push([range, site])
    return Effect.void
  }

  findRead(key: string): CallSite | undefined {
    return this.reads?.keys.get(key) ?? this.reads?.ranges.find(([range]) => isWithin(range, key))?.[1]
  }

  /** Call it once. A timer or fiber that the function has started may keep this object, so it lets go of all others. */
  end(): void {
    openRuns--
    this.isOver = true
    this.reads = null
    this.parent = undefined
  }
}
