/**
 * The log in segments as a `LogBackend`: each step has a timeout, and the first failure stops the store permanently.
 */
import type { HardState, Identity, LogEntry, LogId, LogIndex, LogSize, Term, TermRun } from "@distkv/core"
import { StorageFailed } from "@distkv/core"
import { settlesSoon, watched } from "../../io/CommitWatch.ts"
import type { DiskFunctions } from "../../io/Disk.ts"
import type { FailStop } from "../../io/Failure.ts"
import type { LogBackend, LogStep } from "../LogBackend.ts"
import type { Step } from "./Frame.ts"
import type { SegmentLog } from "./SegmentLog.ts"

export interface SegmentOptions {
  readonly disk: DiskFunctions
  readonly failStop: FailStop
  readonly commitTimeoutMs: number
  /** Called if a failed write may still be in progress when the log is closed. */
  readonly abandoned: () => void
}

export class SegmentBackend implements LogBackend {
  private readonly log: SegmentLog
  private readonly options: SegmentOptions
  private pending: Promise<void> = Promise.resolve()

  constructor(log: SegmentLog, options: SegmentOptions) {
    this.log = log
    this.options = options
  }

  get hardState(): HardState | null {
    return this.log.hardState
  }

  get base(): LogId {
    return this.log.base
  }

  get last(): LogIndex {
    return this.log.last
  }

  get isOwned(): boolean {
    return this.log.incarnation !== null
  }

  checkOwnerUnsafe({ incarnation, nodeId }: Identity): void {
    const owner = this.log.incarnation
    if (owner === null || owner === incarnation) return
    throw new StorageFailed({
      message: `the log belongs to incarnation ${owner}, but the identity file says ${nodeId} (incarnation ` +
        `${incarnation}): restore files that belong together`
    })
  }

  termUnsafe(index: LogIndex): Term | undefined {
    if (index === this.base.index) return this.base.term
    if (index < this.base.index || index > this.last) return undefined
    return this.termsUnsafe().findLast(({ first }) => first <= index)?.term
  }

  termsUnsafe(): ReadonlyArray<TermRun> {
    return this.log.terms
  }

  get sizes(): ReadonlyArray<LogSize> {
    return this.log.sizes
  }

  claim({ incarnation }: Identity, hardState: HardState): Promise<void> {
    return this.run(() => this.log.claim(incarnation, hardState))
  }

  commit({ entries, hardState, reset }: LogStep): Promise<void> {
    return this.write({ hardState, base: reset, reset: reset !== null, entries })
  }

  async compact(to: LogIndex): Promise<void> {
    const term = this.termUnsafe(to)
    if (term === undefined) throw new StorageFailed({ message: `the log has no entry ${to}; nothing was dropped` })
    await this.write({ hardState: null, base: { term, index: to }, reset: false, entries: [] })
  }

  read(from: LogIndex, to: LogIndex, maxBytes: number): Promise<ReadonlyArray<LogEntry>> {
    return this.log.read(from, to, maxBytes)
  }

  /** Segments are created and removed, so missing data is detected by their frames, not their size. */
  get bytes(): number {
    return 0
  }

  async close(): Promise<void> {
    const { abandoned, failStop } = this.options
    // A stuck write would block the close forever. Its file descriptors are closed when the process ends.
    const close = (): Promise<void> => this.log.close()
    const closed = this.pending.then(close, close)
    if (failStop.failure === null) await closed
    else if (!await settlesSoon(closed)) abandoned()
  }

  private async write(step: Step): Promise<void> {
    if (step.entries.length === 0 && step.hardState === null && step.base === null) return
    await this.run(() => this.log.write(step))
  }

  private run(write: () => Promise<void>): Promise<void> {
    const { commitTimeoutMs, disk, failStop } = this.options
    failStop.check()
    this.pending = disk.commit(write)
    return watched("log", this.pending, commitTimeoutMs, failStop)
  }
}
