/** The messages that one batch has published for one replica. Each is sent once, and its receivers refer to it. */
import { DeliveredMessages, type MessageId } from "../forwarding/DeliveredMessages.ts"
import type { Published, PublishedRange } from "../forwarding/Messages.ts"
import type { Bytes } from "../protocol/Bytes.ts"

/** Unneeded ids are looked for when their number has doubled, and is at least this. */
const leastIdsToSearch = 64

export class PublishedMessages {
  readonly #texts: Array<Bytes> = []
  /** A copy of the replica's record as of the last batch. */
  readonly #delivered = new DeliveredMessages()
  /** The last id of each connection that has published in this batch. */
  readonly #ids = new Map<number, MessageId>()
  #idsToSearch = leastIdsToSearch

  constructor(delivered: ReadonlyArray<MessageId>) {
    this.#delivered.update(delivered)
  }

  get hasAny(): boolean {
    return this.#texts.length > 0
  }

  /** Returns false if the replica may have got the messages of this request before. Otherwise one must be added. */
  admit(id: MessageId, isRepeated: boolean): boolean {
    if (isRepeated && this.#delivered.has(id)) return false
    this.#ids.set(id[1], id)
    return true
  }

  /** Adds a message to the `ranges` of a client whose replies end `at` that offset. Returns whether it is new. */
  add(text: Bytes, at: number, ranges: Array<PublishedRange>): boolean {
    const texts = this.#texts
    const count = texts.length
    // The deliveries of a message follow each other, in one text for each of the two protocols.
    const recent = texts[count - 1] === text ? count - 1 : texts[count - 2] === text ? count - 2 : count
    const last = ranges.at(-1)
    const end = last === undefined ? 0 : last[1] + last[2]
    // If the client has got that one, an equal message was published again.
    const index = recent < end ? count : recent
    // Comparing a string with itself takes no time, unlike comparing it with an equal earlier one.
    texts[index] = text
    if (last?.[0] === at && end === index) last[2]++
    else ranges.push([at, index, 1])
    return index === count
  }

  take(mayBeRepeated: (id: MessageId) => boolean): Published {
    return { _tag: "Published", texts: this.#texts.splice(0), ids: this.#takeIds(mayBeRepeated) }
  }

  #takeIds(mayBeRepeated: (id: MessageId) => boolean): Array<MessageId> | undefined {
    const delivered = this.#delivered
    if (this.#ids.size === 0) return undefined
    const added = [...this.#ids.values()]
    this.#ids.clear()
    delivered.update(added)
    if (delivered.size < this.#idsToSearch) return added
    const unneeded = delivered.list().filter((id) => !mayBeRepeated(id))
    const removals = unneeded.map(([run, client]): MessageId => [run, client, 0])
    delivered.update(removals)
    this.#idsToSearch = Math.max(2 * delivered.size, leastIdsToSearch)
    return [...added, ...removals]
  }
}
