import type { Confirm } from "../forwarding/Messages.ts"

class Sequence<Item> {
  readonly items: Array<Item> = []
  #confirmed = 0

  confirm(count: number, take: (item: Item) => void): void {
    if (count <= this.#confirmed) return
    const items = this.items.splice(0, count - this.#confirmed)
    this.#confirmed += items.length
    for (const item of items) take(item)
  }
}

/**
 * An item for each `Output` on one channel, until the replica confirms it. Early outputs overtake those that wait for a
 * commit, so each kind has its own order and count.
 */
export class SentOutputs<Item> {
  readonly #ordinary = new Sequence<Item>()
  readonly #early = new Sequence<Item>()

  add(item: Item, isEarly: boolean): void {
    const { items } = isEarly ? this.#early : this.#ordinary
    items.push(item)
  }

  /** Passes on the items that have been confirmed by this. */
  confirm({ earlyOutputs = 0, outputs }: Confirm, take: (item: Item) => void): void {
    this.#ordinary.confirm(outputs, take)
    this.#early.confirm(earlyOutputs, take)
  }
}
