/**
 * The space of a data directory, and the only place that knows its reserve. Every commit of the state is counted here,
 * and neither a view of the state nor a temporary file can be had without a loan from here.
 *
 * Invariant: before this reports that no space is left, every borrower was asked to give way.
 */
import { SnapshotUnwritten, type StateSpace } from "@distkv/core"
import type { DiskFunctions } from "../io/Disk.ts"
import type { Batch, Environment } from "../lmdb/Environment.ts"
import { linkBytes } from "../tables/Links.ts"
import { FreePages } from "./FreePages.ts"

export interface VolumeOptions {
  readonly directory: string
  readonly reserveBytes: number
  readonly quotaBytes: number | null
}

/** `short`: the reserve is reached. `critical`: a quarter of it is gone. */
export type Pressure = "none" | "short" | "critical"

/** A user of space that the node can do without. */
export interface Borrower {
  /** The size of its file, if it has one. */
  readonly bytes?: number
  /** Called before each commit and with each measurement. A promise resolves when a file's space is free again. */
  readonly review: (pressure: Pressure) => Promise<void> | undefined
}

/** Free space is measured again once this fraction of it may have been used. */
const partsOfSpace = 8

export const belowReserve = "free disk space is below the reserve"

export class Volume {
  readonly directory: string
  readonly pages: FreePages
  private readonly options: VolumeOptions
  private readonly environment: Environment
  private readonly disk: DiskFunctions
  private readonly borrowers = new Set<Borrower>()
  /** The free space of the file system plus the state's file, so that this file's growth needs no measurement. */
  private measured = Number.POSITIVE_INFINITY
  /** The bytes that temporary files may take before the next measurement. */
  private allowance = 0

  constructor(environment: Environment, options: VolumeOptions, disk: DiskFunctions) {
    this.disk = disk
    this.directory = options.directory
    this.options = options
    this.environment = environment
    this.pages = new FreePages(environment)
    environment.observer = (batch) => {
      const bytes = this.borrowers.size === 0 ? batch.bytes : this.pages.estimateBytes(batch)
      void this.review(bytes)
      return this.pages.beginCommit(bytes)
    }
  }

  /** The bytes above the reserve. The log cannot use free pages, so a quarter of the reserve must be outside them. */
  get left(): number {
    const { reserveBytes } = this.options
    return this.free + Math.min(this.pages.reusableBytes - reserveBytes, -Math.floor(reserveBytes / 4))
  }

  get space(): StateSpace {
    const { free: freeBytes, options: { quotaBytes, reserveBytes } } = this
    const { pageBytes, pinnedBytes, reusableBytes, usedBytes } = this.pages
    const lentBytes = [...this.borrowers].reduce((sum, { bytes = 0 }) => sum + bytes, pinnedBytes)
    const historySurplusBytes = this.pages.historyBytes - linkBytes
    return { freeBytes, usedBytes, reusableBytes, lentBytes, historySurplusBytes, reserveBytes, quotaBytes, pageBytes }
  }

  /** Returns `left`, after borrowers have given way if need be. */
  async measure(): Promise<number> {
    await this.readFree()
    while (await this.review(0)) await this.readFree()
    return this.left
  }

  /** Returns the function that ends the loan. */
  lend(borrower: Borrower): () => void {
    this.allowance = 0
    this.borrowers.add(borrower)
    return () => void this.borrowers.delete(borrower)
  }

  /** Rejects unless a temporary file may grow by so much. All such files share one allowance. */
  async admitFile(bytes: number): Promise<void> {
    if (this.allowance < bytes) {
      await this.readFree()
      if (this.left <= bytes) throw new Error(belowReserve)
      this.allowance = this.left / partsOfSpace
    }
    this.allowance -= bytes
  }

  /**
   * Rejects unless there is room for these rows of an incoming snapshot. They may take a quarter of the reserve, since
   * the state of a full leader is a little within its own, and an equal disk must be able to hold it.
   */
  async admitSnapshot(batch: Batch): Promise<void> {
    const { reserveBytes } = this.options
    await this.measure()
    const free = this.free - this.pages.estimateBytes(batch)
    if (free + this.pages.reusableBytes > reserveBytes * 3 / 4 && free > reserveBytes / 8) return
    const message = `a snapshot cannot be stored: ${belowReserve} in ${this.directory}; enlarge the volume`
    throw new SnapshotUnwritten({ message, lacksRoom: true })
  }

  /** Rejects as the file system would, but before a part of the segment has taken the last pages from checkpoints. */
  async admitSegment(bytes: number): Promise<void> {
    await this.review(bytes)
    if (this.free > 4 * bytes) return
    await this.readFree()
    if (this.free > bytes) return
    const message = `ENOSPC: no space left for a segment of the log in ${this.directory}`
    throw Object.assign(new Error(message), { code: "ENOSPC" })
  }

  private get free(): number {
    return this.measured - this.environment.fileBytes
  }

  private async readFree(): Promise<void> {
    const { fileBytes } = this.environment
    this.measured = await this.disk.freeBytes(this.directory) + fileBytes
  }

  /** `coming` bytes are about to be written. Files give way first, one at a time; resolves to true if one did. */
  private async review(coming: number): Promise<boolean> {
    for (const borrower of [...this.borrowers].sort((a, b) => (b.bytes ?? 0) - (a.bytes ?? 0))) {
      const left = this.left - coming
      const freed = borrower.review(left > 0 ? "none" : left > -this.options.reserveBytes / 4 ? "short" : "critical")
      if (freed === undefined) continue
      await freed
      return true
    }
    return false
  }
}
