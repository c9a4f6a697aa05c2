/** A TCP client that sends exact bytes, because HTTP clients normalize requests. */
import { Effect, type Scope } from "effect"
import { connect, type Socket } from "node:net"

export interface RawReply {
  readonly status: number
  readonly headers: ReadonlyMap<string, string>
  readonly body: string
}

/** A connection. `text` contains everything that has arrived, as Latin-1. */
export class RawConnection {
  readonly socket: Socket
  text = ""
  closed = false
  #waiting: Array<() => void> = []

  constructor(to: number | Socket) {
    this.socket = typeof to === "number" ? connect({ host: "127.0.0.1", port: to, noDelay: true }) : to
    this.socket.on("data", (chunk) => {
      this.text += chunk.toString("latin1")
      this.#wake()
    })
    this.socket.on("error", () => undefined)
    this.socket.on("close", () => {
      this.closed = true
      this.#wake()
    })
  }

  #wake(): void {
    const waiting = this.#waiting
    this.#waiting = []
    for (const wake of waiting) wake()
  }

  /** Calls `look` after each event on the connection, until it returns a value. */
  until<A>(look: () => A | undefined): Effect.Effect<A> {
    return Effect.callback<A>((resume) => {
      const attempt = () => {
        const found = look()
        if (found !== undefined) resume(Effect.succeed(found))
        else if (this.closed) resume(Effect.die(new Error(`closed after ${JSON.stringify(this.text.slice(0, 500))}`)))
        else this.#waiting.push(attempt)
      }
      attempt()
    })
  }

  readonly send = (bytes: string | Uint8Array): Effect.Effect<void> =>
    Effect.sync(() => {
      if (typeof bytes === "string") this.socket.write(bytes, "latin1")
      else this.socket.write(bytes)
    })

  /** Waits for the next complete reply. Set `head` if the request was HEAD, because its reply has no body. */
  readonly reply = (head = false): Effect.Effect<RawReply> => this.until(() => this.#take(head))

  readonly end: Effect.Effect<void> = Effect.callback<void>((resume) => {
    if (this.closed) return resume(Effect.void)
    this.socket.once("close", () => resume(Effect.void))
  })

  #take(head: boolean): RawReply | undefined {
    const end = this.text.indexOf("\r\n\r\n")
    if (end < 0) return undefined
    const [line = "", ...fields] = this.text.slice(0, end).split("\r\n")
    const status = Number(line.split(" ")[1])
    const headers = new Map(fields.map((field) => {
      const colon = field.indexOf(":")
      return [field.slice(0, colon).toLowerCase(), field.slice(colon + 1).trim()]
    }))
    const length = head || status === 304 || status < 200 ? 0 : Number(headers.get("content-length") ?? 0)
    const from = end + 4
    if (this.text.length < from + length) return undefined
    const body = this.text.slice(from, from + length)
    this.text = this.text.slice(from + length)
    return { status, headers, body }
  }
}

export const open = (port: number): Effect.Effect<RawConnection, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => new RawConnection(port)),
    (connection) => Effect.sync(() => connection.socket.destroy())
  )

/** Sends one request with exactly these lines and bytes, and returns the reply. */
export const exchange = (
  port: number,
  line: string,
  headers: ReadonlyArray<string> = [],
  body: string | Uint8Array = ""
): Effect.Effect<RawReply> =>
  Effect.scoped(Effect.gen(function*() {
    const connection = yield* open(port)
    const length = body.length > 0 ? [`Content-Length: ${body.length}`] : []
    const host = headers.some((header) => /^host:/i.test(header)) ? [] : [`Host: 127.0.0.1:${port}`]
    yield* connection.send([`${line} HTTP/1.1`, ...host, ...length, ...headers].join("\r\n") + "\r\n\r\n")
    yield* connection.send(body)
    return yield* connection.reply(line.startsWith("HEAD "))
  }))

/** The head of a request. */
export const head = (line: string, headers: ReadonlyArray<string>): string =>
  [`${line} HTTP/1.1`, "Host: localhost", ...headers].join("\r\n") + "\r\n\r\n"

/** One chunk of a body without a length. */
export const chunk = (bytes: number): string => `${bytes.toString(16)}\r\n${"x".repeat(bytes)}\r\n`
