/**
 * The log in segments as a `LogBackend`: each step has a timeout, and the first failure stops the store permanently.
 */
import type { HardState, Identity, LogEntry, LogId, LogIndex, LogSize, Term, TermRun } from "@distkv/core"
import { StorageFailed } from "@distkv/core"
import { CommitWatch, settlesSoon } from "../../io/CommitWatch.ts"
import { commitOn, type DiskFunctions } from "../../io/Disk.ts"
import { type Done, reportTo, untilDone } from "../../io/Done.ts"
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
  private readonly watch: CommitWatch
  /** True until the disk has answered, even if the step was given up. */
  private isWriting = false
  private afterWrite: (() => void) | null = null

  constructor(log: SegmentLog, options: SegmentOptions) {
    this.log = log
    this.options = options
    this.watch = new CommitWatch("log", options.commitTimeoutMs, options.failStop)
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
    return untilDone((done) => this.run((end) => reportTo(end, this.log.claim(incarnation, hardState)), done))
  }

  commit({ entries, hardState, reset }: LogStep, done: Done): void {
    this.write({ hardState, base: reset, reset: reset !== null, entries }, done)
  }

  async compact(to: LogIndex): Promise<void> {
    const term = this.termUnsafe(to)
    if (term === undefined) throw new StorageFailed({ message: `the log has no entry ${to}; nothing was dropped` })
    await untilDone((done) =>
      this.write({ hardState: null, base: { term, index: to }, reset: false, entries: [] }, done)
    )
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
    const closed = new Promise<void>((resolve) => {
      if (this.isWriting) this.afterWrite = resolve
      else resolve()
    }).then(() => {
      this.watch.stopTimer()
      return this.log.close()
    })
    if (failStop.failure === null) await closed
    else if (!await settlesSoon(closed)) abandoned()
  }

  private write(step: Step, done: Done): void {
    if (step.entries.length === 0 && step.hardState === null && step.base === null) done(null)
    else this.run((end) => this.log.append(step, end), done)
  }

  private run(write: (end: Done) => void, done: Done): void {
    const { disk, failStop } = this.options
    if (failStop.failure !== null) return done(failStop.failure)
    this.isWriting = true
    this.watch.begin(done)
    commitOn(disk, write, this.endWrite)
  }

  private readonly endWrite: Done = (failure) => {
    this.isWriting = false
    this.afterWrite?.()
    this.watch.end(failure)
  }
}
