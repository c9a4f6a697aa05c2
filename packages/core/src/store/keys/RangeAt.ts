/**
 * Reads a range as it was at one revision, over as many turns as that takes.
 *
 * It keeps no iterator between two calls, so checkpoints and writes may go on. The caller makes sure that the revision
 * can still be read: it compares `readableFrom` before each call.
 */
import type { Entry, Key } from "../../domain/Entry.ts"
import type { Revision } from "../../domain/Position.ts"
import type { KeyCount, Scan, StoredMetadata } from "../../ports/StateStore.ts"
import type { Candidate } from "./PastReads.ts"

/** The state to read: the methods of `StateMachine` with these names. */
export interface RangeSource {
  readonly work: number
  readonly metadata: (key: Key) => StoredMetadata | undefined
  readonly order: (most: number) => boolean
  readonly entryAt: (key: Key, at: Revision, keysOnly: boolean, from?: Revision) => Entry | null | Revision
  readonly candidates: (scan: Scan, at: Revision) => Iterable<Candidate>
  readonly countPart?: (scan: Scan, at: Revision, most: number) => KeyCount | null
}

/** The part of the source that entries are read from. */
export type EntrySource = Pick<RangeSource, "work" | "order" | "entryAt" | "candidates">

export class RangeAt {
  readonly revision: Revision
  private readonly machine: EntrySource
  private readonly scan: Scan
  /** The last key that was looked at. */
  private last: Key | null = null
  /** A key whose search was not finished, and the revision to go on from. */
  private open: { readonly key: Key; readonly from: Revision } | null = null

  constructor(machine: EntrySource, scan: Scan, at: Revision) {
    this.machine = machine
    this.scan = scan
    this.revision = at
  }

  /**
   * Gives the next entries to `each`, until that returns false (`full`) or the machine's `work` has reached `most`
   * (`later`). The next call continues after the last entry given. `done`: there are no more.
   */
  take(most: number, each: (entry: Entry) => boolean): "full" | "later" | "done" {
    const { machine } = this
    if (this.open !== null) {
      const { from, key } = this.open
      const stop = this.give(key, this.find(key, most, from), most, each)
      if (stop !== null) return stop
    }
    if (!machine.order(most)) return "later"
    for (const candidate of machine.candidates(this.rest(), this.revision)) {
      const stop = this.give(candidate.key, this.entryOf(candidate, most), most, each)
      if (stop !== null) return stop
    }
    return "done"
  }

  private rest(): Scan {
    const { last, scan } = this
    return last === null ? scan : scan.reverse ? { ...scan, to: last } : { ...scan, from: `${last}\0` }
  }

  private entryOf({ entry, key, since }: Candidate, most: number): Entry | null | Revision {
    return since <= this.revision ? entry : this.find(key, most)
  }

  /** Returns a revision if there was too little work left to find the entry. */
  private find(key: Key, most: number, from?: Revision): Entry | null | Revision {
    let found = this.machine.entryAt(key, this.revision, this.scan.keysOnly, from)
    while (typeof found === "number" && this.machine.work < most) {
      found = this.machine.entryAt(key, this.revision, this.scan.keysOnly, found)
    }
    return found
  }

  /** Takes note of the place, and returns why the call ends here; null if it goes on. */
  private give(
    key: Key,
    found: Entry | null | Revision,
    most: number,
    each: (entry: Entry) => boolean
  ): "full" | "later" | null {
    this.open = typeof found === "number" ? { key, from: found } : null
    this.last = key
    if (typeof found === "number") return "later"
    if (found !== null && !each(found)) return "full"
    return this.machine.work < most ? null : "later"
  }
}
