/**
 * The log of one node: identity file, hard state and entries, and the mark that is updated after them.
 *
 * Writes run one at a time, in the order of their calls. A write that lowers the last index blocks other updates of the
 * mark until it has committed, and lowers the mark's index first: the mark must never be ahead of the log.
 */
import type {
  HardState,
  Identity,
  Incarnation,
  LogEntry,
  LogId,
  LogIndex,
  LogWrite,
  RecoveredLog,
  Term
} from "@distkv/core"
import { after, flawOfWrite, initialHardState, StorageFailed } from "@distkv/core"
import { writeIdentity } from "../directory/IdentityFile.ts"
import type { Mark, MarkFile } from "../directory/MarkFile.ts"
import { awaitDescriptors } from "../io/awaitDescriptors.ts"
import { settlesSoon, watched } from "../io/CommitWatch.ts"
import { type Done, reportTo, untilDone } from "../io/Done.ts"
import type { FailStop } from "../io/Failure.ts"
import { describeCause, Sequence } from "../io/Failure.ts"
import type { LogBackend, LogStep } from "./LogBackend.ts"

export interface LogParts {
  readonly backend: LogBackend
  readonly mark: MarkFile
  readonly identityFile: string
  readonly failStop: FailStop
  readonly commitTimeoutMs: number
  /** Called if a write may still be in progress when the log is closed. */
  readonly abandoned: () => void
  /** The identity found in the identity file. */
  readonly identity: Identity | null
  /** Records the owner of the state. */
  readonly claimState: (identity: Identity) => Promise<void>
  /** The durable size of the state's file. */
  readonly stateBytes: () => number
}

/** Extra time for a small file, in milliseconds: replacing one takes a dozen calls and two syncs. */
const replacingMs = 2000

export class NodeLog {
  private readonly parts: LogParts
  private readonly backend: LogBackend
  private readonly writes = new Sequence()
  private readonly marks = new Sequence()
  /** Writes of the mark and the identity that have not ended, even if they were given up. */
  private readonly running = new Set<Promise<void>>()
  private identity: Identity | null

  constructor(parts: LogParts) {
    this.parts = parts
    this.backend = parts.backend
    this.identity = parts.identity
  }

  /** The log's present position. */
  get found(): { readonly hardState: HardState | null; readonly base: LogId; readonly last: LogIndex } {
    const { base, hardState, last } = this.backend
    return { hardState, base, last }
  }

  /** The term at an index from the base to the last entry; undefined otherwise. Throws `StorageFailed`. */
  termUnsafe(index: LogIndex): Term | undefined {
    return this.backend.termUnsafe(index)
  }

  recover(): Promise<RecoveredLog> {
    return this.writes.run(async () => {
      const { backend, identity } = this
      const { base, hardState, last, sizes = [] } = backend
      return {
        identity,
        hardState: identity === null ? null : hardState,
        base,
        first: after(base.index),
        last,
        terms: backend.termsUnsafe(),
        ...(sizes.length > 0 && { sizes })
      }
    })
  }

  saveIdentity(identity: Identity): Promise<void> {
    return this.writes.run(async () => {
      this.parts.failStop.check()
      if (this.identity === null) await this.initialise(identity)
      else this.checkSameNode(this.identity, identity)
      await this.runOrStop(
        "identity file",
        () => writeIdentity(this.parts.identityFile, identity)
      )
      this.identity = identity
    })
  }

  write(write: LogWrite, done: Done): void {
    this.writes.enter(() =>
      this.commit(write, (failure) => {
        this.writes.leave()
        done(failure)
      })
    )
  }

  /** Compacts in slices, so that writes are not delayed by a long commit. */
  async compact(to: LogIndex): Promise<void> {
    while (this.backend.base.index < to) {
      await this.writes.run(async () => {
        this.parts.failStop.check()
        const { base, last } = this.backend
        if (to > last) {
          throw new StorageFailed({ message: `the log ends at ${last}, so it has no entry ${to}; nothing was dropped` })
        }
        // A snapshot installed in the meantime may have moved the base beyond `to`.
        if (base.index < to) await this.backend.compact(to)
      })
    }
  }

  read(from: LogIndex, to: LogIndex, maxBytes: number): Promise<ReadonlyArray<LogEntry>> {
    return this.backend.read(from, to, maxBytes)
  }

  /** Updates the mark to the present durable position. */
  raiseMark(): Promise<void> {
    return this.marks.run(async () => {
      const { backend, failStop, mark, stateBytes } = this.parts
      const { hardState, last } = backend
      const before = mark.mark
      if (hardState === null || before === null || failStop.failure !== null) return
      const exact = before.floor === last && isSame(before.hardState, hardState) &&
        before.logBytes === backend.bytes && before.stateBytes === stateBytes()
      await (exact ? mark.open() : this.writeMark(hardState, last))
    })
  }

  /** Waits for pending writes and leaves an exact mark. */
  async close(): Promise<void> {
    const { abandoned, failStop, mark } = this.parts
    try {
      if (failStop.failure === null) {
        await this.writes.idle()
        await this.raiseMark()
      }
    } finally {
      const closed = Promise.allSettled(this.running).then(() => mark.close())
      if (failStop.failure === null) await closed
      else if (!await settlesSoon(closed)) abandoned()
    }
  }

  /**
   * Saves the first identity. The identity file is written last, after the owners of log and state, the hard state and
   * the mark.
   */
  private async initialise(identity: Identity): Promise<void> {
    const { backend, claimState, mark } = this.parts
    await claimState(identity)
    await backend.claim(identity, initialHardState)
    await this.marks.run(() =>
      this.runOrStop(
        `mark ${mark.path}`,
        () => mark.create(this.makeMark(identity.incarnation, initialHardState, 0 as LogIndex))
      )
    )
  }

  private commit(write: LogWrite, done: Done): void {
    const { failure } = this.parts.failStop
    if (failure !== null) return done(failure)
    const { base, hardState, last: before } = this.backend
    if (hardState === null) return done(refuse("the identity must be saved before the first write"))
    const flaw = flawOfWrite(write, after(base.index), before)
    if (flaw !== null) return done(refuse(flaw))
    const { entries, reset = null } = write
    const last = entries.length > 0 ? entries[entries.length - 1]!.index : reset?.index ?? before
    const newState = isSame(write.hardState, hardState) ? null : write.hardState
    const step = { hardState: newState, reset, entries }
    if (newState === null && last >= before) this.backend.commit(step, done)
    else reportTo(done, this.marks.run(() => this.commitMarked(step, hardState, last)))
  }

  private async commitMarked(step: LogStep, oldState: HardState, last: LogIndex): Promise<void> {
    const floor = this.parts.mark.mark?.floor ?? 0
    if (last < floor) await this.writeMark(oldState, last)
    await untilDone((done) => this.backend.commit(step, done))
    if (step.hardState !== null) await this.writeMark(step.hardState, last)
  }

  private async writeMark(hardState: HardState, floor: LogIndex): Promise<void> {
    const { mark } = this.parts
    const before = mark.mark
    if (before === null) throw this.parts.failStop.fail(`the mark ${mark.path} is missing`)
    await this.runOrStop(
      `mark ${mark.path}`,
      () => mark.write(this.makeMark(before.incarnation, hardState, floor))
    )
  }

  private makeMark(incarnation: Incarnation, hardState: HardState, floor: LogIndex): Mark {
    const { backend, stateBytes } = this.parts
    return { incarnation, hardState, floor, logBytes: backend.bytes, stateBytes: stateBytes() }
  }

  /** Writes one of the small files. If that fails or hangs, all further writes stop. */
  private async runOrStop(name: string, run: () => Promise<void>): Promise<void> {
    const { commitTimeoutMs, failStop } = this.parts
    failStop.check()
    const written: Promise<void> = awaitDescriptors(run, commitTimeoutMs / 2).catch((cause: unknown) => {
      throw failStop.fail(`the ${name} cannot be written: ${describeCause(cause)}`, cause)
    }).finally(() => this.running.delete(written))
    this.running.add(written)
    await watched(name, written, commitTimeoutMs + replacingMs, failStop)
  }

  private checkSameNode(before: Identity, next: Identity): void {
    if (before.nodeId === next.nodeId && before.incarnation === next.incarnation) return
    throw new StorageFailed({
      message:
        `this directory belongs to node ${before.nodeId} (incarnation ${before.incarnation}) and cannot become ` +
        `that of ${next.nodeId} (incarnation ${next.incarnation}); nothing was written`
    })
  }
}

const refuse = (why: string): StorageFailed => new StorageFailed({ message: `${why}; nothing was written` })

const isSame = (a: HardState | null, b: HardState | null): boolean => a?.term === b?.term && a?.votedFor === b?.votedFor
