/** The messages that one batch has published for one replica. Each is sent once, and its receivers refer to it. */
import type { Published, PublishedRange } from "../forwarding/Messages.ts"
import type { Bytes } from "../protocol/Bytes.ts"

export class PublishedMessages {
  readonly #texts: Array<Bytes> = []

  get hasAny(): boolean {
    return this.#texts.length > 0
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

  take(): Published {
    return { _tag: "Published", texts: this.#texts.splice(0) }
  }
}
