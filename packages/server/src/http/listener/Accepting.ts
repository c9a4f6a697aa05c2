/**
 * Lets new connections wait while more are being accepted.
 *
 * Node accepts one connection in each turn of the event loop. If each were served at once, a flood of costly calls
 * would wait in the kernel, where no deadline runs and nothing is shed, and would be served minutes later. While new
 * connections wait here, turns get short, so the kernel's queue empties and its calls reach the node together.
 */
import type { Socket } from "node:net"

/** The longest wait, for when other work keeps the turns long or the connections never stop. */
const maxWaitMs = 1000

const ignore = (): void => undefined

export class Accepting {
  readonly #begin: (socket: Socket) => void
  readonly #waiting: Array<Socket> = []
  #waitsSinceMs = 0
  /** True from a connection until the end of a turn without one. */
  #isBusy = false
  #hasAccepted = false

  constructor(begin: (socket: Socket) => void) {
    this.#begin = begin
  }

  /** Begins the connection at once, unless it follows another one directly. */
  add(socket: Socket): void {
    this.#hasAccepted = true
    if (this.#isBusy) {
      // A reset destroys the socket, and would end the process without a listener.
      if (this.#waiting.push(socket.on("error", ignore)) === 1) this.#waitsSinceMs = performance.now()
      return
    }
    this.#isBusy = true
    setImmediate(this.#endTurn)
    this.#begin(socket)
  }

  readonly #endTurn = (): void => {
    this.#isBusy = this.#hasAccepted
    this.#hasAccepted = false
    if (this.#isBusy) setImmediate(this.#endTurn)
    if (this.#isBusy && performance.now() < this.#waitsSinceMs + maxWaitMs) return
    for (const socket of this.#waiting.splice(0)) {
      // A client may have left meanwhile, and its socket would emit no further event.
      if (socket.readable) this.#begin(socket.off("error", ignore))
      else socket.destroy()
    }
  }
}
