/**
 * Ranges in which scans have found only deleted keys. Until a checkpoint removes those keys from the store, later scans
 * jump over them, so a queue passes each of its deletions once, and not with every read of its head.
 *
 * Invariant: no present key lies in a gap.
 */
import { compareKeys, type Entry, type Key } from "../../domain/Entry.ts"
import { partition } from "../../domain/order/Partition.ts"
import type { Scan } from "../../ports/StateStore.ts"

/** `from` is inclusive, and `to` exclusive. */
interface Gap {
  readonly from: string
  readonly to: string
}

/** Passing this many deleted keys costs about as much as a jump. */
const jumpKeys = 8
/** With more gaps, all are forgotten, so that a write into one stays cheap. */
const gapsMost = 4096

const isEmpty = ({ from, to }: Pick<Scan, "from" | "to">): boolean =>
  from !== null && to !== null && compareKeys(from, to) >= 0

const span = (a: Gap, b: Gap): Gap => ({
  from: compareKeys(a.from, b.from) < 0 ? a.from : b.from,
  to: compareKeys(a.to, b.to) > 0 ? a.to : b.to
})

export class Gaps {
  /** In order; none overlaps another. */
  private all: Array<Gap> = []

  clear(): void {
    this.all = []
  }

  /** A key is created. */
  fill(key: Key): void {
    const at = this.locate(key)
    if (at < 0) return
    const { from, to } = this.all[at]!
    this.replace(at, at + 1, [{ from, to: key }, { from: `${key}\0`, to }].filter((gap) => !isEmpty(gap)))
  }

  /** The entries of a scan. `read` gives those of a part of it, with the names of deleted keys in their places. */
  *scan(scan: Scan, read: (part: Scan) => Iterable<Entry | Key>): Generator<Entry, void> {
    // The first and last deleted key since the last entry, and the cost of passing them.
    let first = ""
    let last = ""
    let cost = 0
    for (let rest: Scan | null = scan; rest !== null && !isEmpty(rest);) {
      const part: Scan = rest
      rest = null
      for (const found of read(part)) {
        if (typeof found !== "string") {
          if (cost > jumpKeys) this.add(first, last)
          cost = 0
          yield found
          continue
        }
        if (cost === 0) first = found
        last = found
        const at = this.locate(found)
        cost += at < 0 ? 1 : jumpKeys
        if (at < 0) continue
        const gap = this.all[at]!
        rest = scan.reverse ? { ...scan, to: gap.from } : { ...scan, from: gap.to }
        break
      }
    }
    if (cost > jumpKeys) this.add(first, last)
  }

  /** The place of the gap with this key; -1 if there is none. */
  private locate(key: Key): number {
    const { all } = this
    if (all.length === 0) return -1
    const at = partition(all, ({ to }) => compareKeys(to, key) <= 0)
    return at < all.length && compareKeys(all[at]!.from, key) <= 0 ? at : -1
  }

  /** These two keys, and all between them, are absent. */
  private add(one: string, other: string): void {
    const { all } = this
    const gap = span({ from: one, to: `${one}\0` }, { from: other, to: `${other}\0` })
    const begin = partition(all, ({ to }) => compareKeys(to, gap.from) < 0)
    const end = partition(all, ({ from }) => compareKeys(from, gap.to) <= 0)
    this.replace(begin, end, [all.slice(begin, end).reduce(span, gap)])
  }

  private replace(begin: number, end: number, gaps: ReadonlyArray<Gap>): void {
    this.all.splice(begin, end - begin, ...gaps)
    if (this.all.length > gapsMost) this.clear()
  }
}
