/**
 * A leader's snapshots and pruning, for one term. `Leading` publishes `uploaded` and `floor`, and then clears them.
 *
 * Invariants: an object that the latest state needs, and that has vanished, is made up for by a snapshot (I152). A
 * change is in a snapshot after a quarter of `backupKeep`, so that what it has replaced can be pruned (I154).
 */
import type { SnapshotUnwritten, StorageFailed } from "@distkv/core"
import type { BucketFailed } from "@distkv/core/internal/backup"
import { Effect, Latch } from "effect"
import { describeMissing, findMissing, findWholeFloor } from "./chain/Inventory.ts"
import { findFloor, prune } from "./chain/Pruning.ts"
import type { Base, Link } from "./chain/Record.ts"
import type { LeadingParts } from "./Leading.ts"
import { readWallClock } from "./Marks.ts"
import { type Uploaded, uploadSnapshot } from "./SnapshotUpload.ts"

type KeepError = BucketFailed | SnapshotUnwritten | StorageFailed

const retryMs = 5000
const snapshotsPerKeep = 4
const longestCheckPauseMs = 600_000

export class Keeping {
  uploaded: Uploaded | null = null
  floor: Base | null = null
  private readonly parts: LeadingParts
  private readonly publish: () => void
  private readonly woken = Latch.makeUnsafe(false)
  private uploading: number | null = null
  private prunedTo = 0
  /** When the objects are checked next (milliseconds, monotonic). */
  private checkAt = Number.NEGATIVE_INFINITY

  constructor(parts: LeadingParts, publish: () => void) {
    this.parts = parts
    this.publish = publish
  }

  /** The last entry of the snapshot that is on its way into the chain. */
  get snapshotIndex(): number | undefined {
    return this.uploading ?? this.uploaded?.base.index
  }

  /** The appender has a tail from which it may continue. */
  wake(): void {
    this.woken.openUnsafe()
  }

  readonly run = Effect.fnUntraced({ self: this }, function*(this: Keeping): Effect.fn.Return<never, StorageFailed> {
    const { appender, problems: { keeping } } = this.parts
    while (true) {
      yield* this.woken.await
      this.woken.closeUnsafe()
      if (this.uploaded !== null) continue
      const kept = yield* Effect.result(this.keep(appender.tail!))
      if (kept._tag === "Success") {
        yield* keeping.clear()
        continue
      }
      const { failure } = kept
      if (failure._tag === "StorageFailed") return yield* failure
      const isTransient = failure._tag !== "BucketFailed" || failure.isTransient
      yield* keeping.note("the backup's snapshots cannot be added or pruned", { message: failure.message, isTransient })
      yield* Effect.sleep(retryMs)
      this.wake()
    }
  })

  private readonly keep = Effect.fnUntraced({ self: this }, function*(
    this: Keeping,
    tail: Link
  ): Effect.fn.Return<void, KeepError> {
    const { appender, keepMs, node: { state: { parts: { clock } } }, patient } = this.parts
    const { base, floor, number } = tail
    if (appender.needsCheck) this.checkAt = Number.NEGATIVE_INFINITY
    appender.needsCheck = false
    const isCheckDue = clock() >= this.checkAt
    yield* appender.alignClock
    const missing = isCheckDue && base !== null ? yield* findMissing(patient, base, number) : null
    if (missing !== null) {
      // Another cluster may have pruned the objects, or taken the emptied bucket.
      appender.doubt()
      appender.noteMissingObject(tail)
      yield* Effect.logError(describeMissing(patient, missing))
      return yield* this.upload(tail)
    }
    if (this.isSnapshotDue(tail)) yield* this.upload(tail)
    if (floor !== null && floor.record > this.prunedTo) {
      yield* prune(patient, floor)
      this.prunedTo = floor.record
    }
    if (!isCheckDue) return
    const whole = yield* findWholeFloor(patient, tail)
    if (whole !== null) {
      yield* Effect.logWarning(`the oldest moments of ${patient.bucket.url} are lost: objects are missing`)
    }
    // Of two clocks that disagree, the later one must not cause a deletion.
    const now = Math.min(appender.clock.now(), readWallClock(this.parts.node.clock))
    this.floor = (yield* findFloor(patient, { ...tail, floor: whole ?? floor }, now, keepMs)) ?? whole
    this.checkAt = clock() + Math.min(keepMs / 8, longestCheckPauseMs)
    this.publish()
  })

  private isSnapshotDue(tail: Link): boolean {
    const { appender, keepMs, leastChainBytes, permit } = this.parts
    const { base, last, weight } = tail
    if (base === null || appender.hasGap(tail) || weight > Math.max(base.bytes, leastChainBytes)) return true
    if (permit.historyWantedAt !== null) return true
    const hasSpareHistory = base.historyFrom === undefined &&
      appender.pastReaders.chooseContent(tail) === "present"
    const ageMs = Math.abs(appender.clock.now() - (base.at ?? 0))
    // An unchanged state is renewed too, since a bucket may archive old objects or retire their encryption key.
    return ageMs >= (last.index > base.index || hasSpareHistory ? keepMs / snapshotsPerKeep : keepMs)
  }

  private readonly upload = Effect.fnUntraced({ self: this }, function*(
    this: Keeping,
    tail: Link
  ): Effect.fn.Return<void, KeepError> {
    const { appender, node, permit } = this.parts
    const { machine } = node.state
    const wanted = Math.max(machine.applied, tail.last.index, 1)
    while (machine.checkpointed < wanted) {
      node.checkpointer.soon()
      yield* Effect.sleep(50)
    }
    if (permit.historyWantedAt !== null) appender.pastReaders.expect(tail)
    this.uploaded = yield* uploadSnapshot(this.parts, tail, (index) => {
      this.uploading = index
      permit.neededAfter = Math.min(permit.neededAfter, index)
    }).pipe(Effect.ensuring(Effect.sync(() => this.uploading = null)))
    this.publish()
  })
}
