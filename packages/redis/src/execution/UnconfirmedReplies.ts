/** The replies of one client that its replica may not have got, and that are not stored yet. */
import { maxStoredReplyBytes } from "../connections/Limits.ts"
import { measureReplies, type Replies, type Settings, type Subscribed } from "../keyspace/RunTable.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import type { Writer } from "../state/EngineOptions.ts"

/** What has to be stored with a batch in which the client has written. */
export interface Written {
  /** They end with the reply to its last write, and are divided where a batch has ended. */
  readonly replies: ReadonlyArray<Replies>
  readonly settings: Settings
  readonly subscribed: Subscribed | undefined
}

export class UnconfirmedReplies {
  readonly client: number
  /** The numbers of the last request that was answered, and of the last one whose reply the replica has confirmed. */
  answered: number
  confirmed: number
  /** Those of earlier batches. */
  #earlier: Array<Replies> = []
  /** The current batch has answered the requests after this one. */
  #from: number
  #write: (Omit<Written, "replies"> & { readonly to: number; readonly text: Bytes }) | undefined
  #sinceWrite: Bytes = ""
  /** The client's state has not changed after this request. */
  #changedUpTo = 0

  constructor(client: number, answered: number) {
    this.client = client
    this.answered = this.confirmed = this.#from = answered
  }

  /** The requests up to `last` were answered from the journal. */
  skipStored(last: number): void {
    this.answered = this.#from = this.#changedUpTo = last
  }

  add(text: Bytes, writer: Writer | undefined): void {
    this.answered++
    this.#sinceWrite += text
    if (writer === undefined) return
    const subscribed = writer.hasNewSubscriptions || this.#changedUpTo > this.confirmed ? writer.subscribed : undefined
    const { settings } = writer
    this.#write = { to: this.answered, text: (this.#write?.text ?? "") + this.#sinceWrite, settings, subscribed }
    this.#sinceWrite = ""
  }

  confirm(upTo: number): void {
    this.confirmed = upTo
    if (this.#earlier.length > 0) this.#earlier = this.#earlier.filter(({ to }) => to > upTo)
  }

  /** Returns what must be stored, and keeps the rest for a later write. */
  endBatch(hasChangedState: boolean): Written | undefined {
    const write = this.#write
    const written = write &&
      { ...write, replies: [...this.#earlier, { from: this.#from, to: write.to, text: write.text }] }
    if (write !== undefined) this.#earlier = []
    const from = write?.to ?? this.#from
    if (from < this.answered) this.#earlier.push({ from, to: this.answered, text: this.#sinceWrite })
    // Too many could not be stored anyway.
    if (measureReplies(this.#earlier) > maxStoredReplyBytes) this.#earlier = []
    if (hasChangedState) this.#changedUpTo = this.answered
    this.#from = this.answered
    this.#write = undefined
    this.#sinceWrite = ""
    return written
  }
}
