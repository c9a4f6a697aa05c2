/**
 * The elements that a process may claim next. In a backlog, one search finds enough for many claims, and the watch of
 * the `ready` entries strikes out those that other processes take.
 */
import { Effect } from "effect"
import type { ServiceError } from "../../DistKvError.ts"
import type { WatchEvent } from "../../DistKvWatch.ts"
import { idIn } from "../../formats/JobRecord.ts"
import type { StoredQueue } from "../Layout.ts"
import { type Candidate, makePosition, noteAdded, noteRemoved, type Position, search } from "./Search.ts"

/** A search in a backlog finds enough for about this many claims of each process, within these bounds. */
const reach = { claims: 8, least: 96, most: 768 }

export class Lookahead {
  /** By id, the oldest first. */
  readonly candidates: Map<string, Candidate> = new Map()
  readonly suspects: Map<string, Candidate> = new Map()
  readonly position: Position
  /** When to search again if no candidate is left, and nothing changes. */
  nextAt = Infinity
  private readonly queue: StoredQueue
  /** The number of candidates that the last search found, if there may be more; otherwise 0. */
  private depth = 0
  /** The revisions of the claims that were reported while a search was on its way. */
  private overtaken: Map<string, number> | null = null

  constructor(queue: StoredQueue) {
    this.queue = queue
    this.position = makePosition(queue, this.suspects)
  }

  /** Returns true for a new element. */
  note(event: WatchEvent, revision: number): boolean {
    if (event._tag === "Put" && event.entry.version === 1) {
      noteAdded(this.position, event.entry.key)
      return true
    }
    if (event._tag !== "Put") noteRemoved(this.position, event.key)
    const id = idIn(event._tag === "Put" ? event.entry.key : event.key)
    this.overtaken?.set(id, revision)
    this.strike(id, revision)
    return false
  }

  /** Forgets an element, if it was found before this revision. */
  strike(id: string, revision: number): void {
    if ((this.candidates.get(id)?.revision ?? Infinity) < revision) this.candidates.delete(id)
    if ((this.suspects.get(id)?.revision ?? Infinity) < revision) this.suspects.delete(id)
  }

  /** Makes the next `fill` search, from this `ready` key or before it. */
  revisit(key: string): void {
    noteAdded(this.position, key)
    this.candidates.clear()
  }

  /** `needed` is enough for one claim of each process. */
  fill(needed: number): Effect.Effect<void, ServiceError> {
    return Effect.suspend(() => {
      if (this.depth > 0 && this.candidates.size > Math.max(needed, this.depth / 4)) return Effect.void
      const farthest = Math.min(reach.most, Math.max(reach.least, reach.claims * needed))
      const wanted = Math.min(farthest, needed + 1 + 2 * this.depth)
      const overtaken = this.overtaken = new Map<string, number>()
      return Effect.map(search(this.queue, this.position, wanted), ({ candidates, nextAt }) => {
        this.overtaken = null
        this.candidates.clear()
        for (const one of candidates) this.candidates.set(one.id, one)
        for (const [id, revision] of overtaken) this.strike(id, revision)
        this.depth = candidates.length < wanted ? 0 : wanted
        this.nextAt = this.depth > 0 ? 0 : nextAt
      })
    })
  }
}
