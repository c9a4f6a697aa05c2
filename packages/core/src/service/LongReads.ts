/**
 * Reads that may take several turns: reads of the past, of many keys, and counts.
 *
 * All parts of such a read see one revision. A read of the present takes the revision of its first turn. If that one
 * can no longer be read, because the history was cut or a snapshot was installed, it starts again.
 */
import { Exit } from "effect"
import type { ListResult, ManyResult, ReadEntry } from "../DistKv.ts"
import { Compacted, InvalidRequest, KeyNotFound } from "../DistKvError.ts"
import { utf8Length } from "../domain/Bytes.ts"
import type { Entry, Key } from "../domain/Entry.ts"
import type { Revision } from "../domain/Position.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { answered, futureRevision, owned } from "../requests/Answers.ts"
import type { Page } from "../requests/Page.ts"
import type { ReadDemand } from "../requests/Requests.ts"
import { narrowed, pageBytes, toInterval } from "../store/keys/PageBounds.ts"
import { RangeAt } from "../store/keys/RangeAt.ts"
import type { Counting } from "../store/keys/RecentCounts.ts"
import type { Look } from "./Calls.ts"
import { awaitDeletion } from "./expiry/Deletions.ts"
import { ReadTime } from "./expiry/ReadTime.ts"
import { countShown, PresentPage } from "./Pages.ts"
import { type ReadableNode, withTime } from "./TimeLeft.ts"

/** The most bytes of the values that `getMany` returns. */
const manyBytes = 16 * 1024 * 1024

type Refused = Compacted | InvalidRequest

/**
 * The demand of a read at revision `at`. The past is the same on all nodes, so a revision that this node has reached is
 * read at once. Otherwise a stale read waits for it, and other reads check whether it exists.
 */
export const demandAt = ({ machine }: NodeState, demand: ReadDemand, at: Revision): ReadDemand =>
  at <= machine.revision
    ? { ...demand, consistency: "stale" }
    : demand.consistency === "stale"
    ? { ...demand, minRevision: Math.max(at, demand.minRevision) as Revision }
    : demand

/** The error if this node cannot read the revision; else null. */
const refusalAt = ({ machine }: NodeState, at: Revision): Refused | null => {
  const { readableFrom, revision } = machine
  if (at < readableFrom) return answered(() => new Compacted({ compactRevision: readableFrom }))
  return at <= revision ? null : futureRevision(at, revision)
}

/** The work counter at which a read pauses until the next turn, so that other reads can run. */
export const workLimit = ({ machine, parts }: NodeState): number => machine.work + parts.turnWork / 4

/** Turns' worth of work that a count may do at once if the past cannot be read: it begins again with each change. */
const countTurns = 4

/** The same for a count. */
const countWorkLimit = (node: NodeState): number =>
  node.machine.hasPast ? workLimit(node) : node.machine.work + countTurns * node.parts.turnWork

/** Adds the work of a look to the bytes that reads may take in one turn. */
export const measured = <A, E>(node: NodeState, look: Look<A, E>): Look<A, E> => (consistency) => {
  const before = node.machine.work
  const exit = look(consistency)
  node.reads.looked(node.machine.work - before)
  return exit
}

/** One key as of revision `at`. */
export const entryLook = (
  node: ReadableNode,
  key: Key,
  at: Revision
): Look<ReadEntry, KeyNotFound | Refused> => {
  const { state } = node
  let from: Revision | undefined
  return measured<ReadEntry, KeyNotFound | Refused>(state, (consistency) => {
    const refusal = refusalAt(state, at)
    if (refusal !== null) return Exit.fail(refusal)
    const found = find(state, key, at, from, workLimit(state))
    if (typeof found === "number") {
      from = found
      return null
    }
    return found === null
      ? Exit.fail(answered(() => new KeyNotFound({ key, revision: at, consistency })))
      : Exit.succeed({ ...owned(withTime(node, found)), revision: at, consistency })
  })
}

/** Returns a revision if the search has to go on from there in a later turn. */
const find = (
  { machine }: NodeState,
  key: Key,
  at: Revision,
  from: Revision | undefined,
  most: number
): Entry | null | Revision => {
  let found = machine.entryAt(key, at, false, from)
  while (typeof found === "number" && machine.work < most) found = machine.entryAt(key, at, false, found)
  return found
}

/** Several keys at one revision: at `at`, or at the present one. */
export const manyLook = (
  node: ReadableNode,
  keys: ReadonlyArray<Key>,
  at: Revision | null
): Look<ManyResult, Refused> => {
  const { state } = node
  const { machine } = state
  let revision = at
  let entries: Array<Entry | null> = []
  let bytes = 0
  let from: Revision | undefined
  const time = new ReadTime(node)
  let hidden: ReadonlyArray<boolean> = []
  return measured(state, (consistency) => {
    if (revision === null || (at === null && revision < machine.readableFrom)) {
      const ended = time.search()
      hidden = ended === null ? [] : keys.map((key) => ended.checkKey(key))
      if (ended?.isClear === false && consistency !== "stale") return awaitDeletion(state, ended.keys)
      if (ended?.isComplete === false) return null
      revision = machine.revision
      entries = []
      bytes = 0
      from = undefined
    }
    const refusal = refusalAt(state, revision)
    if (refusal !== null) return Exit.fail(refusal)
    // Without the past, only the present revision can be read, so all keys are read in this turn.
    const most = machine.hasPast ? workLimit(state) : Number.POSITIVE_INFINITY
    while (entries.length < keys.length) {
      const found = hidden[entries.length] === true ? null : find(state, keys[entries.length]!, revision, from, most)
      from = typeof found === "number" ? found : undefined
      if (typeof found === "number") return null
      bytes += found?.value.length ?? 0
      if (bytes > manyBytes) return Exit.fail(tooMuch)
      entries.push(found === null ? null : owned(withTime(node, found)))
      if (machine.work >= most && entries.length < keys.length) return null
    }
    return Exit.succeed({ entries, revision, consistency })
  })
}

const tooMuch = new InvalidRequest({
  message: `one call reads at most ${manyBytes} bytes of values; read fewer keys at once`,
  tooLarge: true
})

/**
 * A page at revision `at`, or at the present one, with the number of entries in the whole range if `page.count`.
 * `owner` stands for the caller's credential.
 */
export const pageLook = (
  node: ReadableNode,
  page: Page,
  at: Revision | null,
  owner?: object
): Look<ListResult, Refused> => {
  const { state } = node
  const { machine } = state
  const present = new PresentPage(node, page)
  let read: PageAt | null = null
  let result: ListResult | null = null
  let counting: Counting | null = null
  let hidden = 0
  let isCountOfPresent = false
  return measured(state, (consistency) => {
    if (
      at === null && result !== null && result.revision < (isCountOfPresent ? machine.revision : machine.readableFrom)
    ) {
      result = null
      counting = null
    }
    const refusal = refusalAt(state, at ?? result?.revision ?? machine.revision)
    if (refusal !== null) return Exit.fail(refusal)
    const most = machine.hasPast ? workLimit(state) : Number.POSITIVE_INFINITY
    if (result === null) {
      if (at === null) {
        const found = present.read(consistency)
        if (found === null) return null
        const ended = page.count && (page.after !== null || found.more) ? present.time.search() : null
        const isKnown = ended === null || (ended.checkRange(page.scan) && ended.isComplete)
        hidden = ended?.keys.size ?? 0
        if ((!isKnown || hidden > 0) && consistency !== "stale") return awaitDeletion(state, ended!.keys)
        isCountOfPresent = !isKnown
        if (isCountOfPresent) counting = countShown(node, page)
        result = found
      } else {
        read ??= new PageAt(state, page, at)
        if (!read.goOn(most)) return null
        result = {
          entries: read.entries.map((entry) => withTime(node, entry)),
          more: read.more,
          revision: at,
          consistency
        }
      }
    }
    if (!page.count) return Exit.succeed(result)
    counting ??= beginCount(state, page, result, hidden, owner)
    const count = counting(countWorkLimit(state))
    return count === null ? null : Exit.succeed({ ...result, count })
  })
}

/** A page of the past. */
class PageAt {
  readonly entries: Array<Entry> = []
  more = false
  private readonly page: Page
  private readonly range: RangeAt
  private bytes = 0

  constructor({ machine }: NodeState, page: Page, at: Revision) {
    this.page = page
    this.range = new RangeAt(machine, narrowed(page), at)
  }

  /** Reads until the machine's work reaches `most`. Returns true if the page is complete. */
  goOn(most: number): boolean {
    return this.range.take(most, this.take) !== "later"
  }

  /** Takes an entry, unless the page is full. */
  private readonly take = (entry: Entry): boolean => {
    const { entries, page } = this
    if (entry.key === page.after) return true
    const weight = utf8Length(entry.key) + entry.value.length
    if (entries.length === page.limit || (entries.length > 0 && this.bytes + weight > pageBytes)) {
      this.more = true
      return false
    }
    this.bytes += weight
    entries.push(owned(entry))
    return true
  }
}

/** Counts the whole range of a page that was read, without its `hidden` entries. */
const beginCount = (
  { machine }: NodeState,
  { after, scan }: Page,
  { entries, more, revision: at }: ListResult,
  hidden: number,
  owner: object | undefined
): Counting => {
  const interval = toInterval(scan)
  if (interval === null || (after === null && !more)) return () => entries.length
  const range = { ...interval, at, owner }
  const { counters: { keys }, counts } = machine
  // No key is below "\0".
  const isAll = at === machine.revision && range.from <= "\0" && range.to === null
  const counting: Counting = isAll ? () => keys : counts.begin(machine, range)
  return (most) => {
    const count = counting(most)
    if (count === null) return null
    if (!more || hidden > 0) return count - hidden
    counts.note(range, count)
    const rest = { ...range, from: `${entries.at(-1)!.key}\0` }
    if (after === null && !scan.reverse) counts.note(rest, count - entries.length)
    return count
  }
}
