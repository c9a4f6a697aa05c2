/** The replies of one client that its replica may not have got, and that are not stored yet. */
import { maxStoredReplyBytes } from "../connections/Limits.ts"
import { measureReplies, type Replies, type Settings, type Subscribed } from "../keyspace/RunTable.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import type { Writer } from "../state/EngineOptions.ts"

/** What has to be stored with a batch in which the client has written. */
export interface Written {
  readonly client: number
  /** The number of the last request whose reply the replica is known to have. */
  readonly confirmed: number
  /** They end with the reply to its last write, and are divided where a batch has ended. */
  readonly replies: ReadonlyArray<Replies>
  readonly settings: Settings
  readonly subscribed: Subscribed | undefined
}

/** Replies of this size are cheap to store, however many there are. */
const smallReplyBytes = 32

export class UnconfirmedReplies {
  readonly client: number
  /** The numbers of the last request that was answered, and of the last one whose reply the replica has confirmed. */
  answered: number
  confirmed: number
  /** Those of earlier batches. */
  #earlier: Array<Replies> = []
  /** The current batch has answered the requests after this one. */
  #from: number
  #write: (Pick<Written, "settings" | "subscribed"> & { readonly to: number; readonly text: Bytes }) | undefined
  #sinceWrite: Bytes = ""
  /** The client's state has not changed after this request. */
  #changedUpTo = 0
  /** The replies up to this request were too large to keep. */
  #droppedUpTo = 0

  constructor(client: number, answered: number) {
    this.client = client
    this.answered = this.confirmed = this.#from = answered
  }

  /** The size of the replies of the current batch. */
  get batchBytes(): number {
    return (this.#write?.text.length ?? 0) + this.#sinceWrite.length
  }

  /** How much more the current batch has to store than it would for small replies. */
  get excessBytes(): number {
    if (this.#write === undefined) return 0
    if (this.#droppedUpTo > this.confirmed) return Infinity
    const count = this.#write.to - (this.#earlier[0]?.from ?? this.#from)
    return measureReplies(this.#earlier) + this.#write.text.length - count * smallReplyBytes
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

  /** The requests of the current batch may run again after all, so their replies are not stored with it. */
  cancelWrite(): void {
    if (this.#write === undefined) return
    this.#sinceWrite = this.#write.text + this.#sinceWrite
    this.#write = undefined
  }

  confirm(upTo: number): void {
    this.confirmed = upTo
    if (this.#earlier.length > 0) this.#earlier = this.#earlier.filter(({ to }) => to > upTo)
  }

  /** Returns what must be stored, and keeps the rest for a later write. */
  endBatch(hasChangedState: boolean): Written | undefined {
    const write = this.#write
    const written = write && {
      client: this.client,
      confirmed: this.confirmed,
      settings: write.settings,
      subscribed: write.subscribed,
      replies: [...this.#earlier, { from: this.#from, to: write.to, text: write.text }]
    }
    if (write !== undefined) this.#earlier = []
    const from = write?.to ?? this.#from
    if (from < this.answered) this.#earlier.push({ from, to: this.answered, text: this.#sinceWrite })
    // Too many could not be stored anyway.
    if (measureReplies(this.#earlier) > maxStoredReplyBytes) {
      this.#earlier = []
      this.#droppedUpTo = this.answered
    }
    if (hasChangedState) this.#changedUpTo = this.answered
    this.#from = this.answered
    this.#write = undefined
    this.#sinceWrite = ""
    return written
  }
}
