/**
 * Begins the calls of one connection, in their order.
 *
 * A caller that cancels does not wait for the node, so nothing slows it down. If the node began each of its calls, it
 * would fall ever further behind, and the calls of others would wait in the socket. So after a cancellation, calls
 * begin only when all that has arrived is read, and those that are cancelled by then are skipped.
 */
import type { ServerHttp2Stream } from "node:http2"

/** Calls begin at once again after this many without a cancellation. */
const waryCalls = 256

export class Arrivals {
  #waiting: Array<readonly [ServerHttp2Stream, () => void]> = []
  #waryLeft = 0

  noteCancellation(): void {
    this.#waryLeft = waryCalls
  }

  add(stream: ServerHttp2Stream, begin: () => void): void {
    if (this.#waryLeft === 0 && this.#waiting.length === 0) return this.#begin(stream, begin)
    if (this.#waiting.push([stream, begin]) > 1) return
    setImmediate(() => {
      for (const call of this.#waiting.splice(0)) this.#begin(...call)
    })
  }

  #begin(stream: ServerHttp2Stream, begin: () => void): void {
    if (stream.destroyed || stream.closed) {
      this.noteCancellation()
      stream.destroy()
    } else {
      if (this.#waryLeft > 0) this.#waryLeft--
      begin()
    }
  }
}
