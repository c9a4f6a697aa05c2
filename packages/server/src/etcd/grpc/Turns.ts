/**
 * Lets the streams of one connection take turns. Node sends all that it has of an older stream before any byte of a
 * newer one. So it gets little more than fits into the connection's window, and the rest waits here.
 *
 * A turn does not last until its bytes are taken, so a stream that the client does not read delays no other.
 */
import type { Http2Session } from "node:http2"
import { smallBytes, type Turn } from "../calls/Wire.ts"

/** No event tells that the window has opened. Mostly the end of a write does, and otherwise a timer looks. */
const longestPauseMs = 50

export class Turns {
  readonly #session: Http2Session
  readonly #waiting = new Set<Turn>()
  /** The part of the window that is left until Node next sends; null if it has been given nothing since it did. */
  #room: number | null = null
  #timer: NodeJS.Timeout | undefined
  #pauseMs = 1

  constructor(session: Http2Session) {
    this.#session = session
  }

  await(turn: Turn): void {
    this.#waiting.add(turn)
    this.#share()
  }

  withdraw(turn: Turn): void {
    this.#waiting.delete(turn)
  }

  readonly #share = (): void => {
    clearTimeout(this.#timer)
    if (this.#waiting.size === 0 || this.#session.destroyed) return
    if (this.#room === null) {
      const window = this.#session.state.remoteWindowSize ?? Infinity
      if (window <= 0) {
        this.#timer = setTimeout(this.#share, this.#pauseMs)
        this.#pauseMs = Math.min(longestPauseMs, 2 * this.#pauseMs)
        return
      }
      this.#room = window
      this.#pauseMs = 1
      setImmediate(() => {
        this.#room = null
        this.#share()
      })
    }
    // The last write exceeds the window, so that it ends when the window opens again.
    const bytes = smallBytes + Math.floor(this.#room / this.#waiting.size)
    for (const turn of this.#waiting) {
      if (this.#room < 0) return
      this.#waiting.delete(turn)
      this.#room -= turn(bytes)
    }
  }
}
