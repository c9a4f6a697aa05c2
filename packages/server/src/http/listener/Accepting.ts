/**
 * Lets new connections wait while more are being accepted.
 *
 * Node accepts one connection in each turn of the event loop. If each were served at once, a flood of costly calls
 * would wait in the kernel, where no deadline runs and nothing is shed, and would be served minutes later. While new
 * connections wait here, turns get short, so the kernel's queue empties and its calls reach the node together.
 * From half of a limit on connections, none waits (`Connections.isFarFromLimits`).
 */
import type { Socket } from "node:net"

/** The longest wait, for when other work keeps the turns long or the connections never stop. */
const maxWaitMs = 1000
/** Hundreds of TLS handshakes in one turn would hold up the heartbeats. */
const begunPerTurn = 16

const ignore = (): void => undefined

export class Accepting {
  readonly #begin: (socket: Socket) => void
  readonly #waiting: Array<Socket> = []
  #waitsSinceMs = 0
  /** Those whose wait is over. */
  #due: Array<Socket> = []
  #isScheduled = false
  #hasAccepted = false

  constructor(begin: (socket: Socket) => void) {
    this.#begin = begin
  }

  /**
   * Takes a paused socket, so that its bytes wait in the kernel. It begins at once unless it follows another one
   * directly. Without `mayWait`, it always does, and ends the wait of the others.
   */
  add(socket: Socket, mayWait: boolean): void {
    this.#hasAccepted = true
    if (this.#isScheduled && mayWait) {
      // An error destroys the socket, and would end the process without a listener.
      if (this.#waiting.push(socket.on("error", ignore)) === 1) this.#waitsSinceMs = performance.now()
      return
    }
    this.#endWait()
    if (!this.#isScheduled) setImmediate(this.#endTurn)
    this.#isScheduled = true
    this.#resume(socket)
  }

  #endWait(): void {
    if (this.#waiting.length > 0) this.#due = this.#due.concat(this.#waiting.splice(0))
  }

  #resume(socket: Socket): void {
    if (socket.destroyed) return
    this.#begin(socket.off("error", ignore))
    socket.resume()
  }

  readonly #endTurn = (): void => {
    if (!this.#hasAccepted || performance.now() >= this.#waitsSinceMs + maxWaitMs) this.#endWait()
    const some = this.#due.splice(0, begunPerTurn)
    this.#isScheduled = this.#hasAccepted || this.#due.length > 0
    this.#hasAccepted = false
    if (this.#isScheduled) setImmediate(this.#endTurn)
    for (const socket of some) this.#resume(socket)
  }
}
