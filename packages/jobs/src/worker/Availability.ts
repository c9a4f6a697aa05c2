/**
 * What a process knows about the jobs that it could claim in one queue. The response to a claim tells that for one
 * revision, and the watch tells what has happened since.
 *
 * Invariant: once the watch has caught up, no job that can be claimed is due before `dueAt`, or lies before `after`.
 */
import type { Key, WatchEvent } from "@distkv/core/internal/contract"
import { compareKeys, findPlace, idIn, type QueueKeys } from "@distkv/core/internal/jobs"
import { findEventKey } from "../JobWatches.ts"
import type { Claimed } from "../StoreClaim.ts"

interface Change {
  readonly revision: number
  readonly dueAt: number
  /** The `ready` key of the job. Null if it may be any. */
  readonly key: string | null
}

export class Availability {
  /** By the wall clock. */
  dueAt = -Infinity
  /** The `after` for the next claim. */
  after: ReadonlyArray<Key> = []
  /** The revision of the latest change that may have made a job available. */
  private revision = 0
  /** For each claim on its way, the changes since it was sent. */
  private readonly overtaking = new Set<Array<Change>>()
  private readonly queue: QueueKeys

  constructor(queue: QueueKeys) {
    this.queue = queue
  }

  /** With `isLimited`, the end of any job makes room for another. */
  noteChanges(events: ReadonlyArray<WatchEvent>, revision: number, isLimited: boolean): void {
    const { claim, paused, ready } = this.queue
    const keys = events.map(findEventKey)
    const claimed = new Set(keys.filter((key, at) => events[at]!._tag === "Put" && key.startsWith(claim)).map(idIn))
    const touched = new Set(keys.filter((key) => key.startsWith(ready)).map(idIn))
    for (const [at, key] of keys.entries()) {
      if (events[at]!._tag === "Put") {
        const place = key.startsWith(ready) && !claimed.has(idIn(key)) ? findPlace(this.queue, key) : null
        if (place !== null) this.note({ revision, dueAt: place.visibleAt, key })
      } else if (key === paused || (key.startsWith(claim) && !touched.has(idIn(key)))) this.reset(revision)
      else if (isLimited && key.startsWith(claim)) this.note({ revision, dueAt: -Infinity, key: "" })
    }
  }

  /** Any job may be available at this revision. */
  reset(revision = Infinity): void {
    this.note({ revision, dueAt: -Infinity, key: null })
  }

  /**
   * Call it when a claim is sent, and the function that it returns when that has ended. The latter returns false for
   * the answer of a node that is behind the watch, such as a deposed leader.
   */
  track(): (response: Claimed | null) => boolean {
    const changes: Array<Change> = []
    const { revision } = this
    this.overtaking.add(changes)
    return (response) => {
      this.overtaking.delete(changes)
      if (response === null || response.revision < revision) return response === null
      this.dueAt = response.more ? -Infinity : response.nextDueAt ?? Infinity
      this.after = response.after
      // The claim has not searched before its cursors, so with those it may have missed even an earlier change.
      for (const change of changes) {
        if (change.revision > response.revision || response.after.length > 0) this.apply(change)
      }
      return true
    }
  }

  private note(change: Change): void {
    if (change.revision < Infinity) this.revision = change.revision
    for (const changes of this.overtaking) changes.push(change)
    this.apply(change)
  }

  private apply({ dueAt, key }: Change): void {
    const priorityAt = this.queue.ready.length
    this.dueAt = Math.min(this.dueAt, dueAt)
    this.after = this.after.filter((one) =>
      key !== null && (one[priorityAt] !== key[priorityAt] || compareKeys(one, key) < 0)
    )
  }
}
