/**
 * Counts the pages of the state's file that later commits can use again. LMDB's file never shrinks, so without them a
 * node would stay full after everything was deleted.
 *
 * Two kinds of free pages do not count. Pages that were freed after a view was opened are pinned until it is released.
 * And scattered pages cannot hold a large value, which shows when the file grows although there are free pages.
 */
import { reading } from "../io/Failure.ts"
import { estimatePages } from "../lmdb/commits/PageEstimate.ts"
import type { Batch, Environment, Rows } from "../lmdb/Environment.ts"

const MiB = 1024 * 1024

/** Every commit also rewrites the paths to its leaves, and the list of free pages. */
const pagesPerCommit = 16

interface TreeStats {
  readonly pageSize: number
  readonly treeBranchPageCount: number
  readonly treeLeafPageCount: number
  readonly overflowPages: number
}

const readStats = (rows: Rows): TreeStats => reading("the state cannot be read", () => rows.getStats() as TreeStats)

/** The bytes of all pages of these sub-databases. */
const countUsedBytes = (tables: ReadonlyArray<Rows>): number =>
  tables.map(readStats).reduce(
    (sum, tree) => sum + tree.pageSize * (tree.treeBranchPageCount + tree.treeLeafPageCount + tree.overflowPages),
    0
  )

/** The pages that one view keeps from being used again. */
export interface Pin {
  readonly countBytes: () => number
  readonly release: () => void
}

export class FreePages {
  readonly pageBytes: number
  private readonly environment: Environment
  /** Null after a commit, until it is asked for. */
  private used: number | null = null
  private history: number | null = null
  /** An upper estimate of all bytes that were freed while there were pins. */
  private freed = 0
  /** Oldest first. */
  private readonly pins = new Set<Pin>()
  /** Free bytes that were of no use, for each byte in use. Gaps join as the rows between them go. */
  private scattering = 0
  /** LMDB uses a page again only from the second commit after the one that freed it. */
  private freeBeforeLast = 0

  constructor(environment: Environment) {
    this.environment = environment
    this.pageBytes = readStats(environment.rows("meta")).pageSize
  }

  get usedBytes(): number {
    return this.used ??= countUsedBytes(this.environment.allRows)
  }

  /** The part of `usedBytes` for the events of both generations, without their large values. */
  get historyBytes(): number {
    return this.history ??= countUsedBytes(this.environment.findRows(/^history\b/))
  }

  get pinnedBytes(): number {
    return this.pins.values().next().value?.countBytes() ?? 0
  }

  /** In whole mebibytes, since the last few pages are always on their way through the list of free pages. */
  get reusableBytes(): number {
    const bytes = this.freeBytes - this.pinnedBytes - this.scattering * this.usedBytes
    return Math.max(0, Math.floor(bytes / MiB) * MiB)
  }

  pin(): Pin {
    const { freed } = this
    const pin: Pin = {
      countBytes: () => Math.min(this.freeBytes, this.freed - freed),
      release: () => void this.pins.delete(pin)
    }
    this.pins.add(pin)
    return pin
  }

  /** About how many bytes of fresh pages a batch needs. */
  estimateBytes(batch: Batch): number {
    const leaves = estimatePages<Rows>(batch.steps, (rows) => readStats(rows).treeLeafPageCount)
    return batch.bytes + (leaves + pagesPerCommit) * this.pageBytes
  }

  /** A commit of about `bytes` begins. Call the result after it. */
  beginCommit(bytes: number): () => void {
    const { environment: { fileBytes }, freeBytes, usedBytes } = this
    const wasPinned = this.pins.size > 0
    return () => {
      this.used = null
      this.history = null
      const added = this.usedBytes - usedBytes
      const grown = this.environment.fileBytes - fileBytes
      const unused = Math.min(this.freeBeforeLast, freeBytes, this.freeBytes)
      if (wasPinned) this.freed += Math.max(0, Math.max(bytes, grown) - added)
      else if (Math.min(grown, added) >= MiB / 4) this.scattering = unused / this.usedBytes
      this.scattering = Math.min(this.scattering, this.freeBytes / Math.max(1, this.usedBytes))
      this.freeBeforeLast = freeBytes
    }
  }

  private get freeBytes(): number {
    return Math.max(0, this.environment.fileBytes - this.usedBytes)
  }
}
