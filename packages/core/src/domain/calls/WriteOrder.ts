/**
 * Keeps writes from overtaking earlier ones that they overlap, wherever a write may have to wait. Others pass.
 *
 * Invariant: a turn has come only when all earlier turns that it overlaps have left. A turn follows only the latest of
 * them for each key, so one that leaves before it has come stays in the chain until then.
 */
import { intersect, isWithin, type KeyInterval, keysWith } from "../KeyInterval.ts"
import { CopySchedule } from "./CopySchedule.ts"
import type { Footprint } from "./Footprint.ts"

/** The place of one write. After a burst, V8 would allocate a literal in the old generation, with all it holds. */
export class Turn<W> {
  readonly write: W
  readonly footprint: Footprint
  /** The turns that it directly waits for; null once it has come. */
  before: Set<Turn<W>> | null = null
  after: Array<Turn<W>> | null = null
  hasLeft = false

  constructor(write: W, footprint: Footprint) {
    this.write = write
    this.footprint = footprint
  }
}

/** Each write is compared with all ranges. So beyond this number, one range of all keys takes their place. */
const maxRanges = 64

const follow = <W>(turn: Turn<W>, earlier: Turn<W> | undefined): void => {
  if (earlier === undefined || earlier === turn || turn.before?.has(earlier) === true) return
  turn.before ??= new Set()
  turn.before.add(earlier)
  earlier.after ??= []
  earlier.after.push(turn)
}

const overlaps = ({ changed, ranges, read }: Footprint, range: KeyInterval): boolean =>
  changed.some((key) => isWithin(range, key)) || read.some((key) => isWithin(range, key)) ||
  ranges.some((other) => intersect(range, other) !== null)

export class WriteOrder<W> {
  readonly #release: (write: W) => void
  /** For each key, the latest turn that changes it, and the turns since then that read it. */
  #writers = new Map<string, Turn<W>>()
  readonly #readers = new Map<string, Set<Turn<W>>>()
  readonly #copySchedule = new CopySchedule()
  #ranges: Array<readonly [KeyInterval, Turn<W>]> = []
  /** Turns that are being removed. A recursion would be as deep as the chain of a key is long. */
  readonly #leaving: Array<Turn<W>> = []
  #isRemoving = false
  #count = 0

  /** `release` is called when the turn of a write that had to wait has come. It must not throw. */
  constructor(release: (write: W) => void) {
    this.#release = release
  }

  get isEmpty(): boolean {
    return this.#count === 0
  }

  enter(write: W, footprint: Footprint): Turn<W> {
    const turn = new Turn(write, footprint)
    this.#count++
    if (this.#copySchedule.isDue(this.#writers.size)) this.#writers = new Map(this.#writers)
    for (const [range, earlier] of this.#ranges) if (overlaps(footprint, range)) follow(turn, earlier)
    if (footprint.ranges.length > 0) this.#takeRanges(turn)
    for (const key of footprint.changed) {
      follow(turn, this.#writers.get(key))
      if (this.#readers.size > 0) this.#followReaders(turn, key)
      this.#writers.set(key, turn)
    }
    for (const key of footprint.read) {
      const writer = this.#writers.get(key)
      follow(turn, writer)
      if (writer !== turn) this.#readers.set(key, (this.#readers.get(key) ?? new Set<Turn<W>>()).add(turn))
    }
    return turn
  }

  /** The write can no longer be overtaken, or was given up. Only the first call counts. */
  leave(turn: Turn<W>): void {
    if (turn.hasLeft) return
    turn.hasLeft = true
    if (turn.before !== null) return
    if (this.#isRemoving) return void this.#leaving.push(turn)
    this.#isRemoving = true
    for (let next: Turn<W> | undefined = turn; next !== undefined; next = this.#leaving.pop()) this.#remove(next)
    this.#isRemoving = false
  }

  #followReaders(turn: Turn<W>, key: string): void {
    for (const reader of this.#readers.get(key) ?? []) follow(turn, reader)
    this.#readers.delete(key)
  }

  #takeRanges(turn: Turn<W>): void {
    let { ranges } = turn.footprint
    if (this.#ranges.length + ranges.length > maxRanges) {
      for (const [, earlier] of this.#ranges.splice(0)) follow(turn, earlier)
      ranges = [keysWith("")]
    }
    for (const range of ranges) {
      for (const key of this.#readers.keys()) if (isWithin(range, key)) this.#followReaders(turn, key)
      for (const [key, writer] of this.#writers) {
        if (!isWithin(range, key)) continue
        follow(turn, writer)
        this.#writers.delete(key)
      }
      this.#ranges.push([range, turn])
    }
  }

  #remove(turn: Turn<W>): void {
    const { after, footprint: { changed, ranges, read } } = turn
    this.#count--
    for (const key of changed) if (this.#writers.get(key) === turn) this.#writers.delete(key)
    for (const key of read) {
      const readers = this.#readers.get(key)
      if (readers?.delete(turn) === true && readers.size === 0) this.#readers.delete(key)
    }
    if (ranges.length > 0) this.#ranges = this.#ranges.filter(([, owner]) => owner !== turn)
    if (after === null) return
    turn.after = null
    for (const later of after) {
      later.before!.delete(turn)
      if (later.before!.size > 0) continue
      later.before = null
      if (later.hasLeft) this.#leaving.push(later)
      else this.#release(later.write)
    }
  }
}
