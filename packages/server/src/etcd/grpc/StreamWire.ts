/** The response of a call on a stream of HTTP/2. */
import { constants, type ServerHttp2Stream } from "node:http2"
import type { Status } from "../calls/Status.ts"
import type { Turn, Wire } from "../calls/Wire.ts"
import { writeStatus } from "./Metadata.ts"
import type { Turns } from "./Turns.ts"

const responseHeaders = { ":status": 200, "content-type": "application/grpc" } as const
const withTrailers = { waitForTrailers: true, sendDate: false } as const
const withoutBody = { endStream: true, sendDate: false } as const

export class StreamWire implements Wire {
  readonly #stream: ServerHttp2Stream
  readonly #turns: Turns
  #turn: Turn | null = null

  constructor(stream: ServerHttp2Stream, turns: Turns) {
    this.#stream = stream
    this.#turns = turns
  }

  /** Node throws at any use of such a stream. Its `close` event ends the call. */
  get #isGone(): boolean {
    return this.#stream.destroyed || this.#stream.closed
  }

  awaitTurn(turn: Turn): void {
    if (this.#isGone) return
    if (this.#turn === null) this.#stream.once("close", () => this.#turns.withdraw(this.#turn!))
    this.#turns.await(this.#turn = turn)
  }

  write(bytes: Uint8Array, taken: () => void): void {
    if (this.#isGone) return
    if (!this.#stream.headersSent) this.#stream.respond(responseHeaders, withTrailers)
    this.#stream.write(bytes, (error) => error == null ? taken() : this.reset())
  }

  end(status: Status, last: Uint8Array | null): void {
    const stream = this.#stream
    if (this.#isGone) return
    if (last === null && !stream.headersSent) {
      stream.respond({ ...responseHeaders, ...writeStatus(status) }, withoutBody)
      return this.#stopRequest()
    }
    if (!stream.headersSent) stream.respond(responseHeaders, withTrailers)
    stream.on("wantTrailers", () => {
      stream.sendTrailers(writeStatus(status))
      this.#stopRequest()
    })
    if (last === null) stream.end()
    else stream.end(last)
  }

  reset(): void {
    // Clients take this code for `Unavailable` or `Internal`, never for a success.
    if (!this.#stream.destroyed) this.#stream.destroy(new Error("the call was cut off"))
  }

  pause(): void {
    this.#stream.pause()
  }

  resume(): void {
    this.#stream.resume()
  }

  /** Tells a client that is still sending to stop, after the status. Node sends trailers in the next turn. */
  #stopRequest(): void {
    const stream = this.#stream
    if (stream.readableEnded) return
    stream.resume()
    setImmediate(() => stream.readableEnded || this.#isGone || stream.close(constants.NGHTTP2_NO_ERROR))
  }
}
