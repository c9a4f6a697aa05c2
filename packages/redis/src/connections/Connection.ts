/**
 * One client of this replica. It keeps each request until the owner has answered it, and the state with which another
 * owner can go on.
 *
 *     phase       meaning
 *     loggingIn   A login is being checked, and further requests wait.
 *     open        Requests are read and forwarded.
 *     ending      Nothing more is read, and the owner answers what it has got.
 *     closed      The owner has forgotten the client. The socket may still be sending.
 */
import { Effect } from "effect"
import { mayWrite } from "../commands/Table.ts"
import { isSubscribed, type Output, type ToOwner } from "../forwarding/Messages.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import { limitsBeforeLogin, requestLimits } from "../protocol/Limits.ts"
import { ProtocolError, RequestParser } from "../protocol/RequestParser.ts"
import type { ClientState } from "../state/ClientState.ts"
import * as Limits from "./Limits.ts"
import { isNamed, type LogIn, type Permit, splitLogin } from "./Login.ts"

/** The listener calls the connection's `receive`, `endInput` and `destroy` for the events of this socket. */
export interface ClientSocket {
  readonly addresses: Pick<ClientState, "address" | "localAddress">
  readonly logIn: LogIn
  /** Calls `written` later, when the system has taken the bytes. */
  readonly write: (bytes: Bytes, written: () => void) => void
  readonly setPaused: (isPaused: boolean) => void
  /** Closes after the output. */
  readonly end: () => void
  readonly destroy: () => void
}

export interface ConnectionHost {
  /** Monotonic milliseconds. */
  readonly now: () => number
  readonly fork: (effect: Effect.Effect<void>) => void
  /** Sends a message to the owner, or drops it if there is none. */
  readonly post: (message: ToOwner) => void
  readonly remove: (connection: Connection) => void
}

/** The owner is told of read output in steps of this size. */
const readStepBytes = 16 * 1024

/** A read is repeated only this often, because it may be what makes the owners fail. */
const maxRepeats = 2

const measure = (request: Request): number => request.reduce((sum, { length }) => sum + length + 8, 0)

const encodeError = (text: string): Bytes => `-${Buffer.from(text.replace(/[\r\n]/g, " ")).toString("latin1")}\r\n`

export class Connection {
  readonly id: number
  /** As of the last answer. Null if only the owner knows it. */
  state: ClientState | null
  permit: Permit | null = null
  #phase: "loggingIn" | "open" | "ending" | "closed" = "loggingIn"
  readonly #socket: ClientSocket
  readonly #host: ConnectionHost
  readonly #parser = new RequestParser(limitsBeforeLogin)
  /** What was parsed, but has to wait. */
  #next: Request | ProtocolError | undefined
  #hasInputEnded = false
  #isKnownToOwner = false
  /** The owners that have failed with the oldest unanswered request. */
  #losses = 0
  readonly #unanswered: Array<Request> = []
  readonly #bytes = { unparsed: 0, unanswered: 0, unread: 0, unreported: 0 }
  /** When the waits for a login, for the next answer, and for the client to read have begun. */
  readonly #since = { login: 0, answer: 0, read: 0 }

  constructor(id: number, socket: ClientSocket, host: ConnectionHost) {
    this.id = id
    this.state = socket.addresses
    this.#socket = socket
    this.#host = host
  }

  get bufferedBytes(): number {
    return this.#bytes.unparsed + this.#bytes.unanswered + this.#bytes.unread
  }

  /** Leaves the client with the rights that its connection has without a secret. This is also the first call. */
  resetLogin(): void {
    this.permit = null
    this.#since.login = this.#host.now()
    this.#logIn(undefined, () => {})
  }

  receive(chunk: Buffer): void {
    if (this.#phase === "ending" || this.#phase === "closed") return
    this.#bytes.unparsed += chunk.length
    this.#parser.push(chunk)
    this.#readRequests()
  }

  /** The requests that have arrived are still answered. */
  endInput(): void {
    this.#hasInputEnded = true
    this.#readRequests()
  }

  destroy(): void {
    this.#leaveOwner()
    this.#host.remove(this)
    this.#socket.destroy()
  }

  takeOutput({ answered, close, state, texts: [text] }: Output): void {
    if (this.#phase === "closed") return
    if (close === "now") return this.destroy()
    if (state !== undefined) this.state = state
    for (const request of this.#unanswered.splice(0, answered)) this.#bytes.unanswered -= measure(request)
    this.#since.answer = this.#host.now()
    this.#losses = 0
    this.#write(text)
    if (close === undefined) this.#readRequests()
    else this.#close()
  }

  /** After an end without a `Goodbye`, a write may or may not have happened. Only a closed connection says that. */
  loseOwner(isOrderly: boolean): void {
    const { state } = this
    if (!isOrderly && this.#unanswered.length > 0 && ++this.#losses > maxRepeats) return this.#close()
    if (state === null || (!isOrderly && (isSubscribed(state) || this.#unanswered.some(mayWrite)))) this.#close()
    else if (isOrderly || state.blocked !== undefined) this.#since.answer = this.#host.now()
  }

  /** A subscriber that may have missed messages is closed, so that it knows. */
  joinOwner(isSeamless: boolean): void {
    if (this.#phase === "closed" || !this.#isKnownToOwner) return
    const { id } = this
    const state = this.state!
    if (!isSeamless && isSubscribed(state)) return this.#close()
    this.#host.post({ _tag: "Open", id, state })
    for (const texts of this.#unanswered) this.#host.post({ _tag: "Request", id, texts })
    if (this.#phase === "ending") this.#host.post({ _tag: "End", id })
  }

  /**
   * Enforces the time limits. `outage` is the error for requests that find no owner. The connection is closed after it,
   * because the requests behind a failed `SELECT` or `MULTI` must not run.
   */
  checkTimes(now: number, outage: string | null): void {
    const since = this.#since
    const mustRead = this.#phase === "closed" || this.#bytes.unread >= Limits.maxUnreadBytes
    if (mustRead && now - since.read > Limits.stallTimeoutMs) return this.destroy()
    if (this.permit === null ? now - since.login > Limits.loginTimeoutMs : !this.permit.isValid()) return this.destroy()
    if (outage !== null && this.#unanswered.length > 0 && now - since.answer >= Limits.outageTimeoutMs) {
      this.#close(encodeError(outage).repeat(this.#unanswered.length))
    }
    if (this.#next !== undefined) this.#readRequests()
  }

  #readRequests(): void {
    if (this.permit?.isValid() === false) return this.destroy()
    while (this.#phase === "open") {
      this.#parser.limits = this.permit === null ? limitsBeforeLogin : requestLimits
      const next = this.#next ?? this.#parser.next()
      if (next === undefined) {
        if (this.#hasInputEnded) this.#end()
        break
      }
      this.#next = this.#mustWait(next) ? next : undefined
      if (this.#next !== undefined) break
      this.#bytes.unparsed = 0
      if (next instanceof ProtocolError) this.#close(next.reply)
      else this.#dispatch(next)
    }
    this.#socket.setPaused(this.#phase === "loggingIn" || this.#next !== undefined)
  }

  /** What this replica may answer itself waits for all earlier answers, to keep their order. */
  #mustWait(next: Request | ProtocolError): boolean {
    const { length } = this.#unanswered
    if (this.permit === null || next instanceof ProtocolError || splitLogin(next) !== undefined) {
      return length > 0 || this.#bytes.unread > 0
    }
    return length >= Limits.pipelineRequests || this.#bytes.unanswered >= Limits.pipelineBytes || !this.permit.admit()
  }

  #dispatch(request: Request): void {
    const login = splitLogin(request)
    if (login !== undefined) {
      return this.#logIn(login.secret, (refusal) => {
        if (refusal === null) this.#forward(login.rest)
        // The engine answers as a Redis without a password.
        else if (this.permit?.isAnonymous === true) this.#forward(request)
        else this.#write(encodeError(`WRONGPASS ${refusal}`))
      })
    }
    if (this.permit === null) {
      return isNamed(request[0], "quit") ? this.#close("+OK\r\n") : this.#write("-NOAUTH Authentication required.\r\n")
    }
    this.#forward(request)
    if (request.length === 1 && isNamed(request[0], "reset")) this.resetLogin()
  }

  #logIn(secret: string | undefined, then: (refusal: string | null) => void): void {
    this.#phase = "loggingIn"
    this.#host.fork(Effect.match(this.#socket.logIn(secret), {
      onFailure: (reason) => this.#close(this.#unanswered.length > 0 ? "" : encodeError(`CLUSTERDOWN ${reason}`)),
      onSuccess: (verdict) => {
        if (this.#phase !== "loggingIn") return
        this.#phase = "open"
        if (typeof verdict !== "string") this.permit = verdict
        then(typeof verdict === "string" ? verdict : null)
        this.#readRequests()
      }
    }))
  }

  #forward(request: Request): void {
    if (!this.#isKnownToOwner) this.#host.post({ _tag: "Open", id: this.id, state: this.state! })
    this.#isKnownToOwner = true
    if (this.#unanswered.push(request) === 1) this.#since.answer = this.#host.now()
    this.#bytes.unanswered += measure(request)
    this.#host.post({ _tag: "Request", id: this.id, texts: request })
  }

  #write(text: Bytes): void {
    const { length } = text
    const bytes = this.#bytes
    if (length === 0) return
    if (bytes.unread === 0) this.#since.read = this.#host.now()
    bytes.unread += length
    this.#socket.write(text, () => {
      bytes.unread -= length
      bytes.unreported += length
      if (bytes.unread > 0) this.#since.read = this.#host.now()
      if (bytes.unreported >= readStepBytes && this.#isKnownToOwner) {
        this.#host.post({ _tag: "Read", id: this.id, bytes: bytes.unreported })
        bytes.unreported = 0
      }
      if (this.#next !== undefined) this.#readRequests()
    })
  }

  #end(): void {
    if (this.#unanswered.length === 0) return this.#close()
    this.#phase = "ending"
    this.#host.post({ _tag: "End", id: this.id })
  }

  #close(lastOutput: Bytes = ""): void {
    if (this.#phase === "closed") return
    this.#write(lastOutput)
    this.#leaveOwner()
    this.#since.read = this.#host.now()
    this.#socket.end()
  }

  #leaveOwner(): void {
    if (this.#isKnownToOwner) this.#host.post({ _tag: "Close", id: this.id })
    this.#isKnownToOwner = false
    this.#phase = "closed"
    this.#next = undefined
  }
}
