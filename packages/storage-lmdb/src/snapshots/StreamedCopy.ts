/**
 * A copy of a range that is read from a view of the state, so that a fast reader causes no writes.
 *
 * A view keeps LMDB from reusing pages, and takes one of its readers. So once it is old or pins many pages, the range
 * moves to a file. Invariant: the view is kept until the file has the whole range, since a reader may begin again.
 */
import { type Entry, StorageFailed } from "@distkv/core"
import type { Sequence } from "../io/Failure.ts"
import { Turns } from "../io/Turns.ts"
import type { Volume } from "../space/Volume.ts"
import type { CopyFiles, CopyInFile } from "./CopyFiles.ts"
import { EntryCopyFile } from "./EntryCopyFile.ts"
import { SnapshotFile } from "./SnapshotFile.ts"
import type { HeldView } from "./StateViews.ts"
import { openRange, type Piece, type TakePiece, type ViewRange } from "./ViewRange.ts"

/** The range moves to a file once its view pins this much, … */
const maxPinnedBytes = 32 * 1024 * 1024
/** … or this part of the space above the disk's reserve. */
const maxPinnedShare = 1 / 8
/** The pause after a file could not be written. */
const retryMs = 60_000

/** Copies that share a lane take turns, piece by piece. Reads have their own queue, so that they wait for no file. */
export interface Lane {
  readonly reads: Sequence
  readonly writes: Sequence
}

export class StreamedCopy implements CopyInFile {
  readAt: number = performance.now()
  private readonly view: HeldView
  private readonly range: ViewRange
  private readonly lane: Lane
  private readonly volume: Volume
  private readonly files: CopyFiles
  private moving: Promise<void> | null = null
  private retryAt = Infinity
  /** Null until the file is complete. */
  private file: EntryCopyFile | null = null
  private damage: StorageFailed | null = null
  /** Set once the file is being removed. */
  private discarded: { readonly reason: string; readonly removal: Promise<unknown> } | null = null

  constructor(view: HeldView, range: ViewRange, lane: Lane, volume: Volume, files: CopyFiles) {
    this.view = view
    this.range = range
    this.lane = lane
    this.volume = volume
    this.files = files
    view.onReview = () => this.considerFile()
  }

  get fileBytes(): number {
    return this.file?.bytes ?? 0
  }

  /** Begins as `EntryCopy.measure` does. The function returns the next entries, or null after the last one. */
  read(wantedBytes: number): () => Promise<ReadonlyArray<Entry> | null> {
    const turns = new Turns()
    let take: TakePiece | undefined
    let given = 0
    let isDone = false
    /** Returns null if the range has moved meanwhile. */
    const readView = async (): Promise<Piece | null> => {
      await turns.next()
      if (this.damage !== null) throw this.damage
      if (this.file !== null) return null
      this.view.noteProgress()
      take ??= openRange(this.view, this.range, wantedBytes)
      return take(turns)
    }
    return async () => {
      while (!isDone) {
        if (this.discarded !== null) throw new Error(this.discarded.reason)
        this.readAt = performance.now()
        const piece = await (this.file === null ? this.lane.reads.run(readView) : this.file.read(given))
        if (piece === null) continue
        given += piece.entries.length
        isDone = piece.isLast
        if (piece.entries.length > 0) return piece.entries
      }
      return null
    }
  }

  async close(): Promise<void> {
    this.view.release()
    await this.moving
    this.files.delete(this)
    await (this.discarded?.removal ?? this.file?.remove())
  }

  /** Removes the file, so that further reads fail. If that fails, the next start removes it. */
  discard(reason: string): void {
    this.discarded = { reason, removal: Promise.allSettled([this.file!.remove()]) }
  }

  private considerFile(): void {
    const { view, volume } = this
    if (!view.isOld && view.pinnedBytes < Math.min(maxPinnedBytes, maxPinnedShare * volume.left)) return
    if (performance.now() >= this.retryAt) [this.moving, this.retryAt] = [null, Infinity]
    // While the file cannot be written, the view continues to serve, until the volume ends its loan.
    this.moving ??= this.moveToFile().catch((cause: unknown) => {
      if (cause instanceof StorageFailed) this.damage = cause
      else this.retryAt = performance.now() + retryMs
    })
  }

  private async moveToFile(): Promise<void> {
    const take = openRange(this.view, this.range)
    const file = new EntryCopyFile(await SnapshotFile.create(this.volume))
    const writePiece = async (): Promise<boolean> => {
      const turns = new Turns()
      const { entries, isLast } = take(turns)
      await turns.rest(() => file.append(entries))
      return isLast
    }
    try {
      while (!await this.lane.writes.run(writePiece));
    } catch (cause) {
      await file.remove()
      throw cause
    }
    this.file = file
    this.files.add(this)
    this.view.release()
  }
}
