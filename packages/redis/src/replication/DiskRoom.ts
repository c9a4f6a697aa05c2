/**
 * Decides when the key space must stop growing. Deleting a Redis key adds to the log, and only the next image frees
 * space. So there must be room left for an image, and for the rest of the store. The store's history keeps the deleted
 * pieces of the log, and may take half of the disk, so it is shortened before any command is refused.
 *
 *     the disk is …    what is stored
 *     roomy            everything
 *     low              all but commands that grow
 *     full             the same, but only until the allowance is used up
 */
import { type DistKv, Guard, type NodeMetrics, Op, type Shutdown, type StorageFailed } from "@distkv/core"
import type { HistorySpace } from "@distkv/core/internal"
import { Effect, Latch } from "effect"
import type { DiskLimit } from "../engine/Engine.ts"
import { MiB } from "../protocol/Limits.ts"
import { ownerKey } from "./Layout.ts"

/** The part of the capacity that is left to the rest of the store, as for caches. */
const sparedShare = 0.2
const mostSparedBytes = 1024 * MiB
/** The history may keep this part of the spared space, as it does beside caches. */
const historyShare = 0.25
const leastHistoryBytes = MiB
/** Only the store's next checkpoint frees the space of a cut. Commands wait for it, but not longer than this. */
const longestWaitMs = 2000
const pauseMs = 50

/** A full store still takes a few small txns (`withAllowance`). Half of their bytes is left to the store's queues. */
const allowanceBytes = 64 * 1024
/** With less of the reserve left, the node may be unable to apply a write, and all reads would wait behind that. */
const leastFreeBytes = 4 * MiB

/** The part of the allowance that is left for effects, beside the keys and headers of their pieces. */
const effectsShare = 0.75

/** Another member's disk may be the full one. This txn asks the leader if it takes data again, and sets nothing. */
const probe = { if: [Guard.absent(ownerKey), Guard.modRevision(ownerKey, ">", 0)], then: [Op.set(ownerKey, "")] }
const probeMs = 1000

type MeasureError = Shutdown | StorageFailed

interface Space {
  /** The bytes until the disk or its quota is full. */
  readonly room: number
  /** Those of them that the key space may still take. */
  readonly roomToGrow: number
  /** The bytes that the history may keep while there is no room to grow. */
  readonly forHistory: number
  readonly metrics: NodeMetrics
}

export class DiskRoom {
  /** True while commands that grow are refused. */
  isLow = false
  /** Open while commands that grow are refused, or wait for room. */
  readonly shortage = Latch.makeUnsafe(false)
  readonly #kv: DistKv["Service"]
  readonly #findHistory: () => HistorySpace | undefined
  readonly #now: () => number
  #isFull = false
  #hasWarned = false
  /** When the store last refused data; null once it takes some again. */
  #refusedAt: number | null = null
  #allowanceLeft = allowanceBytes
  /** The revision of the last deletion of pieces. */
  #deletedAt = 0

  constructor(kv: DistKv["Service"], findHistory: () => HistorySpace | undefined, now: () => number) {
    this.#kv = kv
    this.#findHistory = findHistory
    this.#now = now
  }

  /** What the next batch may change; null if the disk is roomy. */
  get limit(): DiskLimit | null {
    return this.isLow ? { bytes: this.#isFull ? effectsShare * this.#allowanceLeft : Infinity } : null
  }

  readonly measure = Effect.fnUntraced(
    function*(this: DiskRoom, nextImageBytes: number): Effect.fn.Return<void, MeasureError> {
      let space = yield* this.#readSpace(nextImageBytes)
      if (space.room > 0 && space.roomToGrow <= 0) space = yield* this.#makeRoom(space, nextImageBytes)
      const { metrics: { diskFreeBytes }, room, roomToGrow } = space
      if (room > 0 && this.#refusedAt !== null && this.#now() - this.#refusedAt >= probeMs) {
        this.#refusedAt = (yield* Effect.isSuccess(this.#kv.txn(probe, { timeout: probeMs }))) ? null : this.#now()
      }
      this.#isFull = room <= 0 || this.#refusedAt !== null
      this.isLow = this.#isFull || roomToGrow <= 0
      if (this.isLow) this.shortage.openUnsafe()
      else this.shortage.closeUnsafe()
      if (!this.#isFull) this.#allowanceLeft = allowanceBytes
      else if ((diskFreeBytes ?? Infinity) < leastFreeBytes) this.endAllowance()
      if (this.isLow && !this.#hasWarned) {
        yield* Effect.logWarning(
          "the disk or its quota is nearly full, so Redis' commands that add data get OOM: delete keys, or add space"
        )
      }
      this.#hasWarned = this.isLow
    }
  )

  #readSpace(nextImageBytes: number): Effect.Effect<Space, Shutdown> {
    return Effect.map(this.#kv.metrics, (metrics) => {
      const { diskAvailableBytes, overlayBytes, quotaBytes, stateUsedBytes } = metrics
      const used = stateUsedBytes ?? 0
      const room = Math.min(diskAvailableBytes ?? Infinity, (quotaBytes ?? Infinity) - used)
      const spared = Math.min(sparedShare * (used + room), mostSparedBytes)
      const forHistory = Math.max(historyShare * spared, leastHistoryBytes)
      return { room, roomToGrow: room - overlayBytes - nextImageBytes - spared, forHistory, metrics }
    })
  }

  /**
   * Shortens the history. Commands wait for the space only if they were not being refused already. Pieces may be
   * deleted during a pause, and a checkpoint may show other deleted values, so each pause is followed by another look.
   */
  readonly #makeRoom = Effect.fnUntraced(
    function*(this: DiskRoom, space: Space, nextImageBytes: number): Effect.fn.Return<Space, MeasureError> {
      this.shortage.openUnsafe()
      const deadline = this.#now() + (this.isLow ? 0 : longestWaitMs)
      let mayCut = true
      while (space.roomToGrow <= 0) {
        const revision: number | null = mayCut ? yield* this.#chooseCut(space) : null
        if (revision !== null) mayCut = yield* this.#cut(revision)
        // Commands may be refused for hours, so only a cut then gets an early checkpoint. Values that others delete
        // meanwhile show at the next regular one.
        if (revision !== null || !this.isLow) this.#findHistory()?.checkpointSoon()
        if (this.#now() >= deadline) break
        yield* Effect.sleep(pauseMs)
        space = yield* this.#readSpace(nextImageBytes)
      }
      return space
    }
  )

  /**
   * The revision up to which the history should go; null if it may stay. Deleted pieces go however short the history
   * is, or they could keep an empty key space from growing where other data leaves little room.
   */
  #chooseCut({ forHistory, metrics }: Space): Effect.Effect<number | null, StorageFailed> {
    if (this.#deletedAt > (metrics.store?.compactRevision ?? Infinity)) return Effect.succeed(this.#deletedAt)
    return this.#findHistory()?.findCut(forHistory) ?? Effect.succeed(null)
  }

  /** Returns false if nothing was cut. */
  #cut(revision: number): Effect.Effect<boolean> {
    return Effect.matchEffect(this.#kv.compact(revision, { timeout: probeMs }), {
      onSuccess: () => Effect.succeed(true),
      onFailure: ({ _tag }) => Effect.as(Effect.logInfo(`the history was not shortened for Redis (${_tag})`), false)
    })
  }

  /** Pieces were deleted at this revision, and the history holds them until it is cut there. */
  noteDeletion(revision: number): void {
    this.#deletedAt = revision
  }

  /** The store has refused a write of this size. Returns whether it may be tried again with the allowance. */
  takeAllowance(bytes: number): boolean {
    this.#refusedAt = this.#now()
    this.isLow = this.#isFull = true
    this.shortage.openUnsafe()
    if (bytes > this.#allowanceLeft) return false
    this.#allowanceLeft -= bytes
    return true
  }

  /** Others have used up the allowance, or the reserve that it comes from. */
  endAllowance(): void {
    this.#allowanceLeft = 0
  }
}
