/**
 * Pages of the present entries. A page is read in one turn, so that it is of one revision. If that waits too long for
 * the disk, the rest of the page is first read into the cache over several turns.
 */
import { Exit } from "effect"
import type { Consistency, ListResult } from "../DistKv.ts"
import { utf8Length } from "../domain/Bytes.ts"
import type { Entry } from "../domain/Entry.ts"
import type { Revision } from "../domain/Position.ts"
import { maxListed } from "../domain/Txn.ts"
import { owned } from "../requests/Answers.ts"
import type { Page } from "../requests/Page.ts"
import { narrowed, pageBytes } from "../store/keys/PageBounds.ts"
import { turnWork } from "../store/keys/Work.ts"
import type { Look } from "./Calls.ts"
import { awaitDeletion } from "./expiry/Deletions.ts"
import { ReadTime } from "./expiry/ReadTime.ts"
import { type ReadableNode, withTime } from "./TimeLeft.ts"

/** The work of reading a row of a page, in bytes copied. */
const rowWeight = 512
/** The wait for the disk after which a page continues in the next turn. A garbage collection rarely takes as long. */
const maxDiskWork = 2 * turnWork

/** The part of a page that is left: where it begins, and its most entries and bytes. */
interface Rest extends Pick<Page, "after" | "limit"> {
  readonly bytes: number
}

/** What a stale read had found when it had passed over as many ended keys as one turn allows. */
interface Paused {
  readonly revision: Revision
  readonly after: string
  readonly entries: Array<Entry>
  readonly bytes: number
}

export class PresentPage {
  readonly time: ReadTime
  private readonly node: ReadableNode
  private readonly page: Page
  /** The part that is still to be read into the cache; null unless that has begun. */
  private uncached: Rest | null = null
  private paused: Paused | null = null
  private isCached = false

  constructor(node: ReadableNode, page: Page) {
    this.node = node
    this.page = page
    this.time = new ReadTime(node)
  }

  /** Returns null if it must be called again in a later turn. */
  read(consistency: Consistency): ListResult | null {
    const { page: { after, limit }, uncached } = this
    const whole = { after, limit, bytes: pageBytes }
    if (!this.isCached) {
      const found = this.readPart(uncached ?? whole, consistency, maxDiskWork)
      if (found === null || uncached === null) return found
      this.isCached = true
    }
    // The last pass never waits for the cache, or one that is smaller than the page would keep it from ever ending.
    return this.readPart(whole, consistency, Number.POSITIVE_INFINITY)
  }

  /** Returns null, and notes what is left, once it has waited `diskWork` for the disk. */
  private readPart(part: Rest, consistency: Consistency, diskWork: number): ListResult | null {
    const { node, page: { scan } } = this
    const { machine, reads } = node.state
    const isTimed = machine.ends.timedCount > 0
    const ended = this.time.search()
    const resumed = this.paused?.revision === machine.revision ? this.paused : null
    const { after, entries = [] }: Pick<Rest, "after"> & Partial<Pick<Paused, "entries">> = resumed ?? part
    let bytes = resumed?.bytes ?? 0
    this.paused = null
    let more = false
    let uncached: Rest | null = null
    const { work } = machine
    const pauseAt = machine.diskWork + diskWork
    machine.order(Number.POSITIVE_INFINITY)
    for (const entry of machine.scan(narrowed({ after, scan }))) {
      if (entry.key === after) continue
      if (ended?.checkEntry(entry) === true) {
        if (ended.isComplete) continue
        if (consistency === "stale") this.paused = { revision: machine.revision, after: entry.key, entries, bytes }
        break
      }
      const weight = utf8Length(entry.key) + entry.value.length
      if (entries.length === part.limit || (entries.length > 0 && bytes + weight > part.bytes)) {
        more = true
        break
      }
      bytes += weight
      entries.push(owned(isTimed ? withTime(node, entry) : entry))
      if (machine.diskWork < pauseAt || bytes > part.bytes) continue
      uncached = { after: entry.key, limit: part.limit - entries.length, bytes: part.bytes - bytes }
      break
    }
    reads.looked(Math.max(bytes + rowWeight * (entries.length + (ended?.keys.size ?? 0)), machine.work - work))
    if (this.paused !== null) return null
    this.uncached = uncached
    // Its size has ended this page, so the caller may read the rest at this revision, which does not change.
    if (more && entries.length < part.limit && consistency !== "stale") ended?.checkRange(narrowed(this.page))
    if (ended?.isClear === false && consistency !== "stale") return awaitDeletion(node.state, ended.keys)
    return uncached === null ? { entries, more, revision: machine.revision, consistency } : null
  }
}

/** Counts a range by reading its keys, for a stale read among many ended ones. The state must not change meanwhile. */
export const countShown = (node: ReadableNode, { scan }: Page): () => number | null => {
  const readAfter = (after: string | null): PresentPage =>
    new PresentPage(node, { scan: { ...scan, keysOnly: true }, after, limit: maxListed, count: false })
  let [present, count] = [readAfter(null), 0]
  return () => {
    const page = present.read("stale")
    if (page === null) return null
    count += page.entries.length
    if (!page.more) return count
    present = readAfter(page.entries.at(-1)!.key)
    return null
  }
}

export const presentPageLook = (node: ReadableNode, page: Page): Look<ListResult, never> => {
  const present = new PresentPage(node, page)
  return (consistency) => {
    const result = present.read(consistency)
    return result === null ? null : Exit.succeed(result)
  }
}
