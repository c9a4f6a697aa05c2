/**
 * One watch: a place in the replicated history. It reads only when its consumer asks for more, so a slow consumer takes
 * no memory.
 *
 * Invariants:
 * - every change of the range from the first place on is delivered once, in order, or the watch fails;
 * - a revision is delivered as a whole.
 */
import { Compacted } from "../../DistKvError.ts"
import type { Changes, ReplacedEntry, WatchEvent } from "../../DistKvWatch.ts"
import type { Entry } from "../../domain/Entry.ts"
import type { HistoryPlace } from "../../domain/HistoryEvent.ts"
import type { Revision } from "../../domain/Position.ts"
import type { StateMachine } from "../../store/StateMachine.ts"
import type { SharedEvent } from "./SharedEvent.ts"
import { pageEvents, type SharedHistory } from "./SharedHistory.ts"
import type { Watch } from "./Watches.ts"

/** Bytes after which changes are delivered. Also the memory held by a stalled consumer. */
const batchBytes = 32 * 1024
const eventWeight = 64
/** The maximum size of the replaced values at one revision. */
export const previousMost: number = 16 * 1024 * 1024

/** A revision that has been read in part. */
interface Open {
  readonly revision: Revision
  readonly events: Array<WatchEvent>
  previousBytes: number
}

export class Watcher {
  readonly watch: Watch
  /** The next position to read. */
  place: HistoryPlace
  /** Called once, when there are changes or the watch has failed; null if nobody waits. */
  notify: (() => void) | null = null
  /** True if the last read reached the end of the history. Then only an event of the range wakes it. */
  isIdle = false
  /** True while it waits for its turn to read. */
  isReady = false
  /** It may still read what compactions up to this revision have dropped, as long as the node has it. */
  sparedUpTo = 0
  private readonly machine: StateMachine
  private readonly history: SharedHistory
  private page: ReadonlyArray<SharedEvent> = []
  private open: Open | null = null
  /** The revision at which the search for a replaced entry continues. */
  private search: Revision | undefined
  private changes: Array<Changes> = []
  private bytes = 0
  /** Events to examine in the next step. The number is small if the last page was too large to deliver. */
  private stride = pageEvents

  constructor(machine: StateMachine, history: SharedHistory, watch: Watch) {
    this.machine = machine
    this.history = history
    this.watch = watch
    this.place = { revision: watch.since, position: 0 }
  }

  get hasChanges(): boolean {
    return this.changes.length > 0
  }

  /** The size of the changes that were not taken yet. */
  get changeBytes(): number {
    return this.bytes
  }

  /** True if it has read a part of a revision. */
  get isWithinRevision(): boolean {
    return this.open !== null
  }

  /** The first revision that it has not read as a whole. */
  get nextRevision(): Revision {
    return (this.open ?? this.page[0]?.event ?? this.place).revision
  }

  /** True if the latest compaction does not end it. */
  get isSpared(): boolean {
    return this.watch.isRelayed === true || this.sparedUpTo >= this.machine.counters.compactRevision
  }

  /** Forgets what was read beyond the changes, because the consumer may never ask for it. */
  takeChanges(): ReadonlyArray<Changes> {
    const { changes } = this
    const revision = (this.open ?? this.page[0]?.event)?.revision
    if (revision !== undefined) {
      this.place = { revision, position: 0 }
      this.stride = Math.max(1, Math.min(pageEvents, changes.length))
      this.page = []
      this.open = null
      this.search = undefined
    }
    this.changes = []
    this.bytes = 0
    return changes
  }

  /**
   * Reads until there are enough changes, the machine's work has reached `most`, or no event is left. Returns true
   * only in the last case.
   */
  read(most: number): boolean | Compacted {
    const { counters } = this.machine
    for (let pages = 0;; pages++) {
      const taken = this.takePage(most)
      if (taken !== true) return taken
      if (this.open !== null && this.place.revision > this.open.revision) this.finish()
      if (this.place.revision > counters.revision) return true
      if (this.bytes >= batchBytes) return false
      if (pages > 0) this.stride = Math.min(pageEvents, 2 * this.stride)
      if (this.machine.work >= most) return false
      if (this.place.revision <= (this.isSpared ? this.machine.history.keptAbove : counters.compactRevision)) {
        return new Compacted({ compactRevision: counters.compactRevision })
      }
      const page = this.history.page(this.watch, this.place, this.stride, most)
      if (typeof page === "number") return new Compacted({ compactRevision: page })
      if (page.next === null) return true
      this.page = page.events
      this.place = page.next
    }
  }

  /** Takes the events that were read. Returns false if some are left for later. */
  private takePage(most: number): boolean | Compacted {
    const { page } = this
    for (let i = 0; i < page.length; i++) {
      const shared = page[i]!
      if (this.open !== null && this.open.revision !== shared.event.revision) this.finish()
      const taken = this.bytes < batchBytes && this.take(shared, most)
      if (taken === true) continue
      this.page = page.slice(i)
      return taken
    }
    this.page = []
    return true
  }

  private take(shared: SharedEvent, most: number): boolean | Compacted {
    const open = this.open ??= { revision: shared.event.revision, events: [], previousBytes: 0 }
    const previous = this.watch.previous ? this.replaced(shared, open, most) : undefined
    if (previous === "later") return false
    if (previous instanceof Compacted) return previous
    open.events.push(this.watch.isRelayed === true ? shared.share(previous) : shared.copy(previous))
    return true
  }

  /** The entry that an event replaced; null if there was none. */
  private replaced(shared: SharedEvent, open: Open, most: number): ReplacedEntry | null | "later" | Compacted {
    if (shared.event.previous === null) return null
    if (open.previousBytes > previousMost) return shared.describeReplaced()
    const found = this.findReplaced(shared, most)
    if (found === "later" || found instanceof Compacted) return found
    open.previousBytes += found.value.length
    return open.previousBytes > previousMost ? shared.describeReplaced() : found
  }

  private findReplaced(shared: SharedEvent, most: number): Entry | "later" | Compacted {
    const { machine, search } = this
    this.search = undefined
    if (shared.replaced !== null) {
      machine.history.addWork(shared.replaced.value.length)
      return shared.replaced
    }
    const { key, revision } = shared.event
    const before = (revision - 1) as Revision
    if (before < (this.isSpared && machine.hasPast ? machine.history.keptFrom : machine.readableFrom)) {
      return new Compacted({ compactRevision: machine.readableFrom })
    }
    let found = machine.entryAt(key, before, false, search ?? revision)
    while (typeof found === "number" && machine.work < most) found = machine.entryAt(key, before, false, found)
    if (found === null) throw new Error(`the entry of ${JSON.stringify(key)} before revision ${revision} is missing`)
    if (typeof found === "number") {
      this.search = found
      return "later"
    }
    this.history.keepReplaced(shared, found)
    return found
  }

  private finish(): void {
    const { events, previousBytes, revision } = this.open!
    this.open = null
    this.changes.push({ _tag: "Changes", revision, events })
    this.bytes += previousBytes
    for (const event of events) {
      this.bytes += eventWeight +
        (event._tag === "Put" ? event.entry.key.length + event.entry.value.length : event.key.length)
    }
  }
}
