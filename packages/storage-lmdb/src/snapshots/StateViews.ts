/**
 * Views of the state that last longer than a turn. LMDB reuses no page that was freed after a view was opened, so a
 * view takes more disk space with each checkpoint. It is therefore a loan from the volume, which may end at any time.
 */
import { type StateMeta, StorageFailed } from "@distkv/core"
import type { Transaction } from "lmdb"
import type { PastMeta } from "../lmdb/MetaRows.ts"
import type { Pin } from "../space/FreePages.ts"
import { belowReserve, type Pressure, type Volume } from "../space/Volume.ts"
import type { StateTables } from "../tables/StateTables.ts"

/** The tables of a state as seen in one read transaction. */
export interface View {
  readonly tables: StateTables
  readonly transaction: Transaction
  /** Null if there was no checkpoint. */
  readonly meta: StateMeta | null
  /** Null without a readable past. */
  readonly past: PastMeta | null
}

/**
 * Maximum number of commits with open views. Each takes one of LMDB's 126 readers. Without a free one, every read of
 * the node would fail.
 */
const maxViewedCommits = 64

/** A view counts as old once so many later commits have views, so that slow scans do not reach that maximum. */
const recentCommits = 8

/** A view that pins less may stay, so that a full node can be backed up. */
const harmlessBytes = 4 * 1024 * 1024

/** A reader that has not advanced for so long counts as hung. */
const idleMs = 5000

/** A follower's snapshot heals the cluster, so it comes before writes as long as it advances. */
export type Reader = "follower" | "client"

export class HeldView {
  /** Called regularly while the disk has room. */
  onReview: (() => void) | null = null
  /** False once many later commits have views. */
  isRecent = true
  readonly transaction: Transaction
  private readonly view: View
  private readonly reader: Reader
  private readonly pin: Pin
  private readonly endLoan: () => void
  private advancedAt = performance.now()
  private reason: string | null = null

  constructor(view: View, reader: Reader, volume: Volume) {
    this.view = view
    this.transaction = view.transaction
    this.reader = reader
    this.pin = volume.pages.pin()
    this.endLoan = volume.lend({ review: (pressure) => this.review(pressure) })
  }

  get isHeld(): boolean {
    return this.reason === null
  }

  get isIdle(): boolean {
    return performance.now() - this.advancedAt > idleMs
  }

  /** Time alone makes no view old: without writes it costs nothing, and a large range takes long to read. */
  get isOld(): boolean {
    return !this.isRecent || (this.isIdle && this.pinnedBytes > 0)
  }

  get pinnedBytes(): number {
    return this.pin.countBytes()
  }

  /** Returns the view, which is valid until the next `await`. Throws once it is released. */
  use(): View {
    if (this.reason !== null) throw new Error(this.reason)
    return this.view
  }

  noteProgress(): void {
    this.advancedAt = performance.now()
  }

  release(reason = "it is no longer needed"): void {
    if (this.reason !== null) return
    this.reason = reason
    this.endLoan()
    this.pin.release()
    this.transaction.done()
  }

  private review(pressure: Pressure): undefined {
    if (pressure === "none") this.onReview?.()
    if (pressure === "none" || this.pinnedBytes < harmlessBytes) return
    if (this.reader === "follower" && pressure === "short" && !this.isIdle) return
    this.release(
      `${belowReserve}, because the old version of all that changes is kept while it is read; read faster, try again ` +
        "when there are fewer writes, or enlarge the volume"
    )
  }
}

export class StateViews {
  private readonly volume: Volume
  private readonly openView: () => View
  private held: ReadonlyArray<HeldView> = []
  private isClosed = false

  constructor(volume: Volume, openView: () => View) {
    this.volume = volume
    this.openView = openView
  }

  /** Opens a view of the last commit. No commit may be in progress. */
  open(reader: Reader): HeldView {
    if (this.isClosed) throw new StorageFailed({ message: "the state cannot be read: the store is closing" })
    const view = new HeldView(this.openView(), reader, this.volume)
    this.held = [...this.held.filter(({ isHeld }) => isHeld), view]
    // Views of the same commit share a transaction. Followers share one snapshot, which must not wait for clients.
    const commits = [...new Set(this.held.map(({ transaction }) => transaction))]
    const older = new Set(commits.slice(0, -recentCommits))
    for (const held of this.held) if (older.has(held.transaction)) held.isRecent = false
    if (reader === "follower" || commits.length <= maxViewedCommits) return view
    view.release()
    throw new Error("too many copies are in progress; try again later")
  }

  releaseAll(reason: string): void {
    for (const view of this.held) view.release(reason)
  }

  /** Views must not outlive the environment. */
  close(): void {
    this.isClosed = true
    this.releaseAll("the store is closing")
  }
}
