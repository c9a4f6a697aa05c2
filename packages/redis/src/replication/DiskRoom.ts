/**
 * Decides when the key space must stop growing. Deleting a Redis key adds to the log, and only the next image frees
 * space. So there must be room left for an image, and for the rest of the store.
 */
import { type DistKv, Guard, type Shutdown } from "@distkv/core"
import { Effect } from "effect"
import { MiB } from "../protocol/Limits.ts"
import { prefix } from "./Layout.ts"

/** The part of the capacity that is left to the rest of the store, as for caches. */
const sparedShare = 0.2
const mostSparedBytes = 1024 * MiB

/**
 * A full store still takes a few small txns with a guard on a claim, so that queues can drain. With these, a replica
 * can take over, read and delete even if other data has filled the disk. Half of them is left to the store's queues.
 */
const allowanceGuard: Guard = Guard.absent(`${prefix}claim/`)
const allowanceBytes = 64 * 1024

/** Another member's disk may be the full one, so a refusal counts for this long, whatever this node measures. */
const refusalMs = 10_000

export class DiskRoom {
  /** True while commands that grow are refused. */
  isLow = false
  readonly #kv: DistKv["Service"]
  readonly #now: () => number
  #refusedAt = -Infinity
  #allowanceLeft = allowanceBytes

  constructor(kv: DistKv["Service"], now: () => number) {
    this.#kv = kv
    this.#now = now
  }

  /** `usedMemory` stands for the size of the next image. */
  measure(usedMemory: number): Effect.Effect<void, Shutdown> {
    return Effect.flatMap(this.#kv.metrics, ({ diskAvailableBytes, overlayBytes, quotaBytes, stateUsedBytes }) => {
      const [used, wasLow] = [stateUsedBytes ?? 0, this.isLow]
      const room = Math.min(diskAvailableBytes ?? Infinity, (quotaBytes ?? Infinity) - used)
      const spared = Math.min(sparedShare * (used + room), mostSparedBytes)
      this.isLow = room - overlayBytes <= usedMemory + spared || this.#now() - this.#refusedAt < refusalMs
      if (!this.isLow) this.#allowanceLeft = allowanceBytes
      return wasLow || !this.isLow ? Effect.void : Effect.logWarning(
        "the disk or its quota is nearly full, so Redis' commands that add data get OOM: delete keys, or add space"
      )
    })
  }

  /** The store has refused a write of this size. Returns the guard with which it may be tried again, if any. */
  takeAllowance(bytes: number): Guard | null {
    this.#refusedAt = this.#now()
    if (bytes > this.#allowanceLeft) return null
    this.#allowanceLeft -= bytes
    return allowanceGuard
  }
}
