/** Just enough of a client to copy keys. Requests that are made together travel as a pipeline. */
import { connect, isIP, type Socket } from "node:net"
import { unescape } from "node:querystring"
import { connect as connectSecurely } from "node:tls"
import type { Request } from "../protocol/Bytes.ts"
import { encodeReply, type Reply, ReplyError } from "../protocol/Reply.ts"
import { ReplyParser } from "../protocol/ReplyParser.ts"

const silenceMs = 30_000

/** Node's messages for the usual mistakes only repeat their codes. */
const reasons: Readonly<Record<string, string>> = {
  ECONNREFUSED: "nothing listens there: start the server, or correct the URL",
  ENOTFOUND: "the name is unknown: correct the URL"
}

const describeError = ({ code = "", message }: NodeJS.ErrnoException): string =>
  code in reasons ? `${reasons[code]} (${code})` : message || code

export class Client {
  readonly #url: URL
  readonly #socket: Socket
  readonly #parser = new ReplyParser()
  readonly #waiting: Array<PromiseWithResolvers<Reply>> = []
  /** So many of them have got their replies. They are removed together, which moves a long array only once. */
  #answered = 0
  #input: Buffer = Buffer.alloc(0)
  #failure: Error | undefined

  /** Connects to a `redis:` or `rediss:` URL. `ca` replaces the authorities that Node trusts. */
  constructor(url: URL, ca?: Buffer) {
    const host = url.hostname.replace(/^\[(.*)\]$/, "$1")
    const address = { host, port: Number(url.port || 6379) }
    this.#url = url
    this.#socket = url.protocol === "rediss:"
      ? connectSecurely({ ...address, ca, ...(isIP(host) === 0 && { servername: host }) })
      : connect(address)
    this.#socket.setNoDelay().setTimeout(silenceMs)
      .on("timeout", () => void (this.#waiting.length > 0 && this.#fail(`no answer within ${silenceMs / 1000} s`)))
      .on("data", (chunk: Buffer) => this.#receive(chunk))
      .on("error", (error: NodeJS.ErrnoException) => this.#fail(describeError(error)))
      .on("close", () => this.close())
  }

  /** Sends the credentials of the URL, if it has any. */
  async logIn(): Promise<void> {
    const words = [this.#url.username, this.#url.password].filter((word) => word !== "")
    if (words.length > 0) {
      await this.call(
        "AUTH",
        ...words.map((word) => Buffer.from(unescape(word)).toString("latin1"))
      )
    }
  }

  /** Rejects with a `ReplyError` if the server refuses. Errors name the server, but never its password. */
  call<Result extends Reply = Reply>(...request: Request): Promise<Result> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    const result = Promise.withResolvers<Reply>()
    this.#waiting.push(result)
    this.#socket.cork()
    this.#socket.write(encodeReply([...request], 2), "latin1")
    process.nextTick(() => this.#socket.uncork())
    return result.promise as Promise<Result>
  }

  /** Runs the requests as a transaction, and rejects if one of them fails. */
  async callAtomically(requests: ReadonlyArray<Request>): Promise<void> {
    const replies = await Promise.all([["MULTI"], ...requests, ["EXEC"]].map((request) => this.call(...request)))
    const error = (replies.at(-1) as Array<Reply>).find((reply) => reply instanceof ReplyError)
    if (error !== undefined) throw this.#withHost(error)
  }

  close(): void {
    this.#fail("the connection was closed")
  }

  #receive(chunk: Buffer): void {
    this.#input = append(this.#input, chunk)
    try {
      for (let offset = 0;;) {
        const { end, reply } = this.#parser.read(this.#input, offset)
        offset = end
        if (reply === undefined) {
          this.#input = this.#input.subarray(end)
          break
        }
        const waiting = this.#waiting[this.#answered++]
        if (reply instanceof ReplyError) waiting?.reject(this.#withHost(reply))
        else waiting?.resolve(reply)
      }
      this.#waiting.splice(0, this.#answered)
      this.#answered = 0
    } catch (error) {
      this.#fail((error as Error).message)
    }
  }

  #withHost({ message }: ReplyError): ReplyError {
    return new ReplyError(`${this.#url.host}: ${message}`)
  }

  #fail(reason: string): void {
    this.#failure ??= new Error(`${this.#url.host}: ${reason}`)
    this.#socket.destroy()
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure)
  }
}

/** Uses the room behind `input`, and doubles it if need be, so that a large value is not copied for each chunk. */
const append = (input: Buffer, chunk: Buffer): Buffer => {
  const length = input.length + chunk.length
  const fits = input.byteOffset + length <= input.buffer.byteLength
  const all = fits ? Buffer.from(input.buffer, input.byteOffset, length) : Buffer.alloc(2 * length).subarray(0, length)
  if (!fits) input.copy(all)
  chunk.copy(all, input.length)
  return all
}
