/** Closes the clients with the largest buffers when waiting cannot keep those of all within their limit. */
import type { ClientBuffers } from "./ClientBuffers.ts"
import type { Connection } from "./Connection.ts"
import { describeCrowding } from "./Limits.ts"

/**
 * How long a client may be idle while the buffers are full, and down to which share they are emptied. All others wait
 * meanwhile, so it is stricter if they are full again right away.
 */
const first = { patienceMs: 2000, share: 1 }
const again = { patienceMs: 200, share: 1 / 4 }

export class Crowding {
  readonly #connections: ReadonlyMap<number, Connection>
  readonly #buffers: ClientBuffers
  readonly #now: () => number
  #expelledAt = -Infinity

  constructor(connections: ReadonlyMap<number, Connection>, buffers: ClientBuffers, now: () => number) {
    this.#connections = connections
    this.#buffers = buffers
    this.#now = now
  }

  /** Call it regularly. It does not count unanswered requests, which go away by themselves. */
  check(): void {
    const buffers = this.#buffers
    const fills = (share: number): boolean => buffers.unsentBytes + buffers.outputBytes >= share * buffers.maxBytes
    if (!fills(1)) return
    const { patienceMs, share } = this.#now() - this.#expelledAt < first.patienceMs ? again : first
    const idle = [...this.#connections.values()].filter((one) => one.isIdleWithBuffers(patienceMs))
    if (idle.length > 0) this.#expelledAt = this.#now()
    this.#expelLargest(idle, () => fills(share))
  }

  /** Call it when the buffers have grown. Each of thousands of clients may send some input before it is paused. */
  limit(): void {
    if (this.#exceeds(2)) this.#expelLargest([...this.#connections.values()], () => this.#exceeds(1.75))
  }

  #exceeds(factor: number): boolean {
    const { inputBytes, maxBytes, outputBytes } = this.#buffers
    return inputBytes + outputBytes > factor * maxBytes
  }

  #expelLargest(connections: Array<Connection>, goesOn: () => boolean): void {
    for (const largest of connections.sort((a, b) => b.bufferedBytes - a.bufferedBytes)) {
      if (!goesOn()) return
      largest.expel(describeCrowding(this.#buffers.maxBytes))
    }
  }
}
