/**
 * Notes the last change of a watched key, so that the changes of other keys need no second look. A key in use remembers
 * that it is not watched, and then costs one comparison until another watch is opened.
 */
import type { Key } from "../../domain/Entry.ts"
import type { Revision } from "../../domain/Position.ts"

/** What is cached about a key. */
export interface Marked {
  readonly key: Key
  /** The generation of watches in which the key was found to have none; 0 if it was not. */
  unwatchedIn: number
}

export class WatchedChanges {
  /** No later revision has changed a watched key. */
  last = 0 as Revision
  /** Null while there is no watch. */
  private covers: ((key: Key) => boolean) | null = null
  private generation = 0

  /** To be called for each new watch. The changes up to `revision` were not compared with its range. */
  opened(covers: (key: Key) => boolean, revision: Revision): void {
    this.covers = covers
    this.generation++
    this.last = revision
  }

  /** The last watch has ended. */
  closed(): void {
    this.covers = null
  }

  note(row: Marked, revision: Revision): void {
    if (this.covers === null || row.unwatchedIn === this.generation) return
    if (this.covers(row.key)) this.last = revision
    else row.unwatchedIn = this.generation
  }
}
