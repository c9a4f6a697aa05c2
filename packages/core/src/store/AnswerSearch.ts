/**
 * Finds the entry of a remembered answer in the past, after the event that set it was cut from the history. The entry
 * can be read as long as the event that replaced it is kept. The search may take several turns if the key has changed
 * often since.
 */
import type { Entry, Key } from "../domain/Entry.ts"
import type { Revision } from "../domain/Position.ts"
import type { KeyValueView } from "./commands/KeyValue.ts"
import type { Prepared } from "./commands/Prepared.ts"
import type { RangeSource } from "./keys/RangeAt.ts"

/** The members of `StateMachine` with these names. */
export interface PastSource extends Pick<RangeSource, "entryAt" | "work"> {
  readonly readableFrom: Revision
}

/** The entry of an answer. */
export interface Sought {
  readonly key: Key
  readonly modRevision: number
  /** The revision of the answer. */
  readonly revision: Revision
  /** True if the command replaced or deleted the entry, false if it only failed to match a guard. */
  readonly isReplaced: boolean
}

export class AnswerSearch implements Prepared {
  isDone: boolean
  /** Undefined if the entry cannot be read on this node. */
  entry: Entry | undefined
  private readonly source: PastSource
  private readonly sought: Sought
  private readonly at: Revision
  /** The event of the key from which the search continues backwards; undefined for its last one. */
  private from: Revision | undefined

  constructor(source: PastSource, sought: Sought) {
    const { isReplaced, revision } = sought
    this.source = source
    this.sought = sought
    this.at = (isReplaced ? revision - 1 : Math.max(revision, source.readableFrom)) as Revision
    this.from = isReplaced ? revision : undefined
    this.isDone = this.at < source.readableFrom
  }

  goOn(most: number): void {
    const { sought, source } = this
    while (!this.isDone && source.work < most) {
      const found = source.entryAt(sought.key, this.at, false, this.from)
      if (typeof found === "number") this.from = found
      else {
        this.entry = found?.modRevision === sought.modRevision ? found : undefined
        this.isDone = true
      }
    }
  }

  shown(view: KeyValueView): KeyValueView {
    return view
  }
}
