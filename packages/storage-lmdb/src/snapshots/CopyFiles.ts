/**
 * Bounds the files of copies whose readers have paused, since a reader may be gone without saying so. A reader that
 * returns to a removed file continues with pages of the store.
 */
import type { Volume } from "../space/Volume.ts"

/** A reader that has not advanced for this long counts as paused. */
const pauseMs = 60_000
/** Their files may together have this multiple of the store's size, so that one slow reader always keeps its copy. */
const storeSizes = 2
const leastBytes = 64 * 1024 * 1024

export interface CopyInFile {
  readonly fileBytes: number
  /** When its reader last advanced, by `performance.now`. */
  readonly readAt: number
  readonly discard: (reason: string) => void
}

export class CopyFiles {
  private readonly volume: Volume
  private readonly copies = new Set<CopyInFile>()
  private endLoan: (() => void) | null = null

  constructor(volume: Volume) {
    this.volume = volume
  }

  add(copy: CopyInFile): void {
    this.copies.add(copy)
    this.endLoan ??= this.volume.lend({ review: () => this.trim() })
  }

  delete(copy: CopyInFile): void {
    this.copies.delete(copy)
    if (this.copies.size > 0) return
    this.endLoan?.()
    this.endLoan = null
  }

  /** Keeps the files that were read last. */
  private trim(): undefined {
    const pausedBefore = performance.now() - pauseMs
    const paused = [...this.copies].filter(({ readAt }) => readAt < pausedBefore).sort((a, b) => b.readAt - a.readAt)
    let leftBytes = Math.max(leastBytes, storeSizes * this.volume.pages.usedBytes)
    for (const [i, copy] of paused.entries()) {
      leftBytes -= copy.fileBytes
      if (leftBytes >= 0 || i === 0) continue
      this.delete(copy)
      copy.discard("too many scans have paused; end those that you no longer read")
    }
  }
}
