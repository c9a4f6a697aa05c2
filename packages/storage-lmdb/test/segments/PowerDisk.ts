/**
 * A disk that loses power: pending operations are then done in part. Of a write, any of its sectors may have been
 * written, in any order; a rename has happened or not.
 *
 * A failed write leaves the disk unchanged, but its data can be read until the power loss.
 */
import { reportTo } from "../../src/io/Done.ts"
import type { SegmentFile, SegmentFiles } from "../../src/log/segments/SegmentFiles.ts"

const sectorBytes = 512

/** Uniform in [0, 1), determined by the seed. */
export type Draw = () => number

/** Marsaglia's xorshift. */
export const drawFrom = (seed: number): Draw => {
  let state = (seed * 2_654_435_761 + 1) >>> 0 || 1
  return () => {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    state >>>= 0
    return state / 2 ** 32
  }
}

/**
 * The part of an operation that was completed when the power was lost. Of a write: the first sectors (a lost tail), the
 * last ones, every other one, or random ones. Of any operation: nothing, or everything but the acknowledgement.
 */
export type Arrival = "any" | "nothing" | "all" | "first" | "last" | "every other"

interface Inode {
  /** The content that reads return. */
  bytes: Buffer
  /** The content after a power loss; the same buffer as long as no write has failed. */
  kept: Buffer
}

const withRoom = (bytes: Buffer, end: number): Buffer =>
  bytes.length < end ? Buffer.concat([bytes, Buffer.alloc(end - bytes.length)]) : bytes

const extend = (inode: Inode, end: number): void => {
  const isSame = inode.kept === inode.bytes
  inode.bytes = withRoom(inode.bytes, end)
  inode.kept = isSame ? inode.bytes : withRoom(inode.kept, end)
}

interface Operation {
  readonly whole: () => void
  readonly part: () => void
}

export class PowerDisk {
  private readonly names = new Map<string, Inode>()
  private readonly draw: Draw
  private readonly arrival: Arrival
  private under = new Set<Operation>()
  private left = Number.POSITIVE_INFINITY
  private life = 0
  private count = 0
  /** True if writes fail. */
  isFailing = false

  constructor(draw: Draw, arrival: Arrival = "any") {
    this.draw = draw
    this.arrival = arrival
  }

  /** The number of operations started since the power was switched on. */
  get begun(): number {
    return this.count
  }

  /** True after the power loss. */
  get isOff(): boolean {
    return this.left <= 0
  }

  /** Switches the power on; it is lost at the start of the operation with this number. */
  start(operations: number): SegmentFiles {
    this.left = operations
    this.count = 0
    this.under = new Set()
    const life = ++this.life
    for (const inode of this.names.values()) inode.bytes = inode.kept
    const run = (operation: Operation) => this.run(operation, life)
    return {
      list: async () => [...this.names.keys()],
      create: async (name, bytes) => {
        const zeros = Buffer.alloc(bytes)
        const inode = { bytes: zeros, kept: zeros }
        await run(this.renaming(() => this.names.set(name, inode)))
        return this.file(inode, run)
      },
      open: async (name) => this.file(this.names.get(name)!, run),
      rename: (from, to) =>
        run(this.renaming(() => {
          this.names.set(to, this.names.get(from)!)
          this.names.delete(from)
        })),
      remove: (name) => run(this.renaming(() => this.names.delete(name)))
    }
  }

  /** Changes a byte of a file. */
  flip(name: string, at: number): void {
    const { bytes } = this.names.get(name)!
    bytes[at] = bytes[at]! ^ 0x40
  }

  get files(): ReadonlyArray<string> {
    return [...this.names.keys()].sort()
  }

  private file(inode: Inode, run: (operation: Operation) => Promise<void>): SegmentFile {
    const write = async (bytes: Buffer, position: number): Promise<void> => {
      extend(inode, position + bytes.length)
      if (this.isFailing) {
        if (inode.kept === inode.bytes) inode.kept = Buffer.from(inode.bytes)
        inode.bytes.set(bytes, position)
        throw new Error("EIO: i/o error, write")
      }
      await run({
        whole: () => {
          inode.bytes.set(bytes, position)
          if (inode.kept !== inode.bytes) inode.kept.set(bytes, position)
        },
        part: () => this.writePart(inode.kept, bytes, position)
      })
    }
    return {
      write: (pieces, position, done) => reportTo(done, write(Buffer.concat(pieces), position)),
      read: async (position, length) => Buffer.from(inode.bytes.subarray(position, position + length)),
      bytes: async () => inode.bytes.length,
      close: async () => {}
    }
  }

  private renaming(change: () => void): Operation {
    return { whole: change, part: () => this.happens(0, 2) && change() }
  }

  /** True if this sector out of `sectors` was written. A rename counts as the first of two sectors. */
  private happens(sector: number, sectors: number, chance = 0.5): boolean {
    switch (this.arrival) {
      case "any":
        return this.draw() < chance
      case "nothing":
        return false
      case "all":
        return true
      case "first":
        return sector < sectors / 2
      case "last":
        return sector >= sectors / 2
      case "every other":
        return sector % 2 === 1
    }
  }

  /** Writes only some of the sectors. */
  private writePart(into: Buffer, bytes: Buffer, position: number): void {
    const chance = this.draw()
    const firstSector = Math.floor(position / sectorBytes)
    const sectors = Math.ceil((position + bytes.length) / sectorBytes) - firstSector
    for (let sector = firstSector; sector < firstSector + sectors; sector++) {
      if (!this.happens(sector - firstSector, sectors, chance)) continue
      const from = Math.max(position, sector * sectorBytes)
      const to = Math.min(position + bytes.length, (sector + 1) * sectorBytes)
      into.set(bytes.subarray(from - position, to - position), from)
    }
  }

  private async run(operation: Operation, life: number): Promise<void> {
    if (life !== this.life || this.isOff) return await new Promise<never>(() => {})
    this.under.add(operation)
    this.count++
    if (--this.left === 0) {
      for (const each of this.under) each.part()
      return await new Promise<never>(() => {})
    }
    for (let turns = Math.floor(this.draw() * 6); turns > 0; turns--) await Promise.resolve()
    if (life !== this.life || this.isOff) return await new Promise<never>(() => {})
    this.under.delete(operation)
    operation.whole()
  }
}
