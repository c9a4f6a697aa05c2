/**
 * A snapshot that is read from a view of the state, so that it needs no room for a copy. Every piece names the length
 * and checksum of the whole, so a first pass finds those, and each reader then has the same bytes encoded again.
 *
 * The view is released early if possible: a small snapshot stays in memory, and one whose reader is slow moves to a
 * file if the disk has plenty of room. Unlike pinned pages, a file's space goes back to the file system.
 */
import type { SnapshotHeader, SnapshotId } from "@distkv/core"
import { Sequence } from "../io/Failure.ts"
import type { Volume } from "../space/Volume.ts"
import { type Build, SnapshotEncoder } from "./SnapshotBuild.ts"
import { SnapshotCursor } from "./SnapshotCursor.ts"
import { SnapshotFile } from "./SnapshotFile.ts"
import type { HeldView } from "./StateViews.ts"

const MiB = 1024 * 1024
/** How far a reader can go back without a new pass. A leader goes back by a window at most, a backup never. */
const keptBytes = { whole: 8 * MiB, present: MiB } as const
/** Followers that are at different places have a cursor each. */
const maxCursors = 16
/** A snapshot moves to a file once its view pins this part of its size, … */
const pinnedShare = 1 / 4
/** … if the disk has room for it this many times. */
const roomForFile = 3

export class StreamedSnapshot {
  private readonly view: HeldView
  private readonly build: Build
  private readonly volume: Volume
  private readonly reads = new Sequence()
  /** The one that was used last comes first. */
  private cursors: ReadonlyArray<SnapshotCursor> = []
  private bytes = 0
  private moving: Promise<unknown> | null = null
  private file: SnapshotFile | null = null

  constructor(view: HeldView, build: Build, volume: Volume) {
    this.view = view
    this.build = build
    this.volume = volume
  }

  /** Makes the first pass. Rejects with `StorageFailed` if a row is damaged. */
  async identify(isCancelled: () => boolean): Promise<{ readonly id: SnapshotId; readonly header: SnapshotHeader }> {
    const cursor = this.openCursor()
    const { encoder } = cursor
    while (encoder.id === null) {
      if (isCancelled()) this.view.release()
      cursor.advance(cursor.end)
      this.view.noteProgress()
      await encoder.pause()
    }
    this.bytes = encoder.id.bytes
    if (cursor.start === 0) {
      this.cursors = [cursor]
      this.view.release()
    }
    this.view.onReview = () => this.considerFile()
    return { id: encoder.id, header: encoder.header }
  }

  read(offset: number, length: number): Promise<Uint8Array> {
    return this.reads.run(async () => {
      const end = Math.min(offset + length, this.bytes)
      if (end <= offset) return new Uint8Array(0)
      while (this.file === null) {
        const cursor = this.findCursor(offset)
        if (offset > cursor.asked || cursor.end < end) this.view.noteProgress()
        cursor.asked = Math.max(cursor.asked, offset)
        if (cursor.end >= end) return cursor.copy(offset, end)
        cursor.advance(offset)
        await cursor.encoder.pause()
      }
      return await this.file.read(offset, length)
    })
  }

  async close(): Promise<void> {
    this.view.release()
    this.cursors = []
    await this.moving
    await this.file?.remove()
  }

  private openCursor(): SnapshotCursor {
    return new SnapshotCursor(new SnapshotEncoder(this.view, this.build), keptBytes[this.build.content])
  }

  /** Returns the nearest cursor that has not passed the offset. */
  private findCursor(offset: number): SnapshotCursor {
    const [found = this.openCursor()] = this.cursors.filter(({ start }) => start <= offset).sort((a, b) =>
      b.end - a.end
    )
    this.cursors = [found, ...this.cursors.filter((cursor) => cursor !== found)].slice(0, maxCursors)
    return found
  }

  private considerFile(): void {
    const { bytes, view, volume } = this
    if (volume.left < roomForFile * bytes || (!view.isIdle && view.pinnedBytes < pinnedShare * bytes)) return
    // If the file cannot be written, the view goes on serving.
    this.moving ??= Promise.allSettled([this.moveToFile()])
  }

  private async moveToFile(): Promise<void> {
    const encoder = new SnapshotEncoder(this.view, this.build)
    const file = await SnapshotFile.create(this.volume)
    try {
      while (encoder.id === null) {
        await file.appendAll(encoder.encodeUnsafe())
        await encoder.pause()
      }
    } catch (cause) {
      await file.remove()
      throw cause
    }
    this.file = file
    this.cursors = []
    this.view.release()
  }
}
