/**
 * Limits the requests that wait behind another one on their connection. A request of 30 bytes takes kilobytes until it
 * is answered, and needs no credentials for that.
 */
import type { ServerResponse } from "node:http"
import type { Socket } from "node:net"

export const maxPipelined = 16_384

/**
 * Node would parse the rest of what it has read, up to thousands of requests, and keep them until the end of the turn.
 * With many such connections in one turn, that exhausts the memory. There is no public way to stop the parser.
 */
const stopParsing = (socket: Socket): void => {
  const parser: unknown = Reflect.get(socket, "parser")
  if (typeof parser === "object" && parser !== null) Reflect.set(parser, "onIncoming", () => -1)
}

export class Pipelines {
  readonly #bySocket = new Map<Socket, number>()
  #total = 0

  /** Counts a request while it waits. Over the limit, it closes the connection and returns false. */
  admit(response: ServerResponse): boolean {
    if (response.socket !== null) return true
    const { socket } = response.req
    if (socket.destroyed || this.#total >= maxPipelined) {
      stopParsing(socket.destroy())
      return false
    }
    if (!this.#bySocket.has(socket)) {
      this.#bySocket.set(socket, 0)
      socket.once("close", () => {
        this.#total -= this.#bySocket.get(socket) ?? 0
        this.#bySocket.delete(socket)
      })
    }
    this.#count(socket, 1)
    response.once("socket", () => this.#count(socket, -1))
    return true
  }

  #count(socket: Socket, change: number): void {
    const waiting = this.#bySocket.get(socket)
    if (waiting === undefined) return
    this.#bySocket.set(socket, waiting + change)
    this.#total += change
  }
}
