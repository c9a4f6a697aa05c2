/**
 * One client of this replica: its socket, its login, its greeting and its limits. `RemoteClient` has its requests.
 *
 *     phase       meaning
 *     loggingIn   A login is being checked, and further requests wait.
 *     open        Requests are read and forwarded.
 *     ending      Nothing more is read, and the owner answers what it has got.
 *     closed      The owner has forgotten the client. The socket may still be sending.
 */
import { Effect } from "effect"
import type { Settings } from "../commands/Greeting.ts"
import { waitsToPop } from "../commands/Table.ts"
import type { Output } from "../forwarding/Messages.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import { limitsBeforeLogin, requestLimits } from "../protocol/Limits.ts"
import { ProtocolError, RequestParser } from "../protocol/RequestParser.ts"
import type { ClientState } from "../state/ClientState.ts"
import { answerGreeting } from "./answerGreeting.ts"
import * as Limits from "./Limits.ts"
import { isNamed, type LogIn, type Permit, splitLogin } from "./Login.ts"
import { type OwnerLink, RemoteClient } from "./RemoteClient.ts"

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

export interface ConnectionHost extends OwnerLink {
  /** Monotonic milliseconds. */
  readonly now: () => number
  readonly fork: (effect: Effect.Effect<void>) => void
  readonly remove: (connection: Connection) => void
  /** The option `outageTimeout`. */
  readonly outageTimeoutMs: number
}

/** Why requests find no owner. */
export interface Outage {
  readonly reason: string
  /** The code of an error for the clients, such as `OOM`. Null if the cause may pass by itself. */
  readonly code: string | null
}

/** The owner is told of read output in steps of this size. */
const readStepBytes = 16 * 1024

/** A client whose input ends after so long a wait has given up. Others, such as `nc`, end it at once, and read on. */
const patienceMs = 100
/** The pause before a login that found no quorum is checked again. */
const loginRetryMs = 100

const encodeError = (text: string): Bytes => `-${Buffer.from(text.replace(/[\r\n]/g, " ")).toString("latin1")}\r\n`

export class Connection {
  readonly id: number
  readonly remote: RemoteClient
  permit: Permit | null = null
  #phase: "loggingIn" | "open" | "ending" | "closed" = "loggingIn"
  readonly #socket: ClientSocket
  readonly #host: ConnectionHost
  readonly #parser = new RequestParser(limitsBeforeLogin)
  /** What was parsed, but has to wait. */
  #next: Request | ProtocolError | undefined
  /** What the greeting has chosen. */
  readonly #settings: Settings
  /** How long the oldest request has waited during outages. */
  #outageMs = 0
  /** Why the login that is being checked has to wait. */
  #loginProblem: string | null = null
  readonly #bytes = { received: 0, unparsed: 0, unread: 0, unreported: 0 }
  /** When the waits for a login, for its check, for the next answer, and for the client to read have begun. */
  readonly #since = { login: 0, check: 0, answer: 0, read: 0 }
  #inputEndedAt: number | null = null

  constructor(id: number, socket: ClientSocket, host: ConnectionHost) {
    this.id = id
    this.remote = new RemoteClient(id, socket.addresses, host)
    this.#settings = { id, protocol: 2, name: "", database: 0 }
    this.#socket = socket
    this.#host = host
  }

  get bufferedBytes(): number {
    return this.#bytes.unparsed + this.remote.bytes + this.remote.state.bytes + this.#bytes.unread
  }

  /** Leaves the client with the rights that its connection has without a secret. This is also the first call. */
  resetLogin(): void {
    this.permit = null
    this.#since.login = this.#host.now()
    this.#logIn(undefined, () => {})
  }

  receive(chunk: Buffer): void {
    if (this.#phase === "ending" || this.#phase === "closed") return
    this.#bytes.received += chunk.length
    this.#bytes.unparsed += chunk.length
    this.#parser.push(chunk)
    this.#readRequests()
  }

  /** The requests that have arrived are still answered. */
  endInput(): void {
    this.#inputEndedAt ??= this.#host.now()
    this.#readRequests()
  }

  destroy(): void {
    this.#leaveOwner()
    this.#host.remove(this)
    this.#socket.destroy()
  }

  takeOutput(output: Output): void {
    if (this.#phase === "closed") return
    if (output.close === "now") return this.destroy()
    this.remote.takeOutput(output)
    this.#since.answer = this.#host.now()
    this.#outageMs = 0
    this.#write(output.texts[0])
    if (output.close !== undefined) this.#close()
    else if (this.remote.hasGap) this.#end()
    else this.#readRequests()
  }

  loseOwner(isOrderly: boolean): void {
    const { remote } = this
    if (this.#phase === "closed") return
    if (!remote.loseOwner(isOrderly) || (remote.hasGap && remote.size === 0)) this.#close()
  }

  /** The journal may lack the replies of earlier owners. Only a closed connection says that an outcome is unknown. */
  loseReplies(): void {
    if (this.remote.mayHaveWritten) this.#close()
  }

  joinOwner(isSeamless: boolean): void {
    if (this.#phase === "closed") return
    this.remote.joinOwner(isSeamless, this.#inputEndedAt !== null)
    if (this.remote.hasGap) this.#end()
  }

  /** Enforces the time limits of the client itself. */
  checkTimes(now: number): void {
    const since = this.#since
    const mustRead = this.#phase === "closed" || this.#bytes.unread >= Limits.maxUnreadBytes
    if (mustRead && now - since.read > Limits.stallTimeoutMs) return this.destroy()
    const isLate = this.#phase !== "loggingIn" && now - since.login > Limits.loginTimeoutMs
    if (this.permit === null ? isLate : !this.permit.isValid()) return this.destroy()
    if (this.#next !== undefined) this.#readRequests()
  }

  /**
   * Counts the time of an outage, and returns its reason if the connection has waited too long and is closed. Clients
   * take an error as final, but wait for a Redis that is gone. So there is no reply unless waiting cannot help. Even
   * then the connection closes, because the requests behind a failed `SELECT` or `MULTI` must not run.
   */
  waitOut(outage: Outage | null, elapsedMs: number): string | null {
    const isChecking = this.#phase === "loggingIn" && this.#loginProblem !== null
    if (isChecking && this.#host.now() - this.#since.check >= this.#host.outageTimeoutMs) {
      this.#close()
      return this.#loginProblem
    }
    if (outage === null || this.#phase === "closed" || this.remote.size === 0) return null
    this.#outageMs += Math.min(elapsedMs, this.#host.now() - this.#since.answer)
    const { code, reason } = outage
    const limitMs = Math.min(this.#host.outageTimeoutMs, code === null ? Infinity : Limits.lastingFailureMs)
    if (this.#outageMs < limitMs) return null
    this.#close(
      code === null || this.remote.mayHaveWritten ? "" : encodeError(`${code} ${reason}`).repeat(this.remote.size)
    )
    return reason
  }

  #readRequests(): void {
    if (this.permit?.isValid() === false) return this.destroy()
    while (this.#phase === "open") {
      this.#parser.limits = this.permit === null ? limitsBeforeLogin : requestLimits
      const next = this.#next ?? this.#parser.next()
      if (next === undefined) {
        if (this.#inputEndedAt !== null) this.#end()
        break
      }
      this.#next = this.#mustWait(next) ? next : undefined
      if (this.#next !== undefined) break
      this.#bytes.unparsed = 0
      if (next instanceof ProtocolError) this.#close(next.reply)
      else this.#dispatch(next)
    }
    // A paused socket would not tell that the client has left during its login, so its first bytes are always read.
    const hasMuchInput = this.#phase === "loggingIn" && this.#bytes.received > limitsBeforeLogin.bytes
    this.#socket.setPaused(hasMuchInput || this.#next !== undefined)
  }

  /** What this replica may answer itself waits for all earlier answers, to keep their order. */
  #mustWait(next: Request | ProtocolError): boolean {
    const { bytes, size } = this.remote
    if (this.permit === null || next instanceof ProtocolError || splitLogin(next) !== undefined) {
      return size > 0 || this.#bytes.unread > 0
    }
    // The owner limits the output of its replies, but it does not see those to a greeting.
    if (!this.remote.hasBegun && this.#bytes.unread >= readStepBytes) return true
    return size >= Limits.pipelineRequests || bytes >= Limits.pipelineBytes || !this.permit.admit()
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
    this.#loginProblem = null
    this.#since.check = this.#host.now()
    const check: Effect.Effect<void> = Effect.matchEffect(this.#socket.logIn(secret), {
      onFailure: (reason) => {
        this.#loginProblem = reason
        return this.#phase === "loggingIn" ? Effect.delay(check, loginRetryMs) : Effect.void
      },
      onSuccess: (verdict) =>
        Effect.sync(() => {
          if (this.#phase !== "loggingIn") return
          this.#phase = "open"
          this.#since.login += this.#host.now() - this.#since.check
          if (typeof verdict !== "string") this.permit = verdict
          then(typeof verdict === "string" ? verdict : null)
          this.#readRequests()
        })
    })
    this.#host.fork(check)
  }

  #forward(request: Request): void {
    const { remote } = this
    const reply = remote.hasBegun ? undefined : answerGreeting(this.#settings, request)
    if (reply !== undefined) {
      const { id: _, ...settings } = this.#settings
      remote.greet(settings)
      return this.#write(reply)
    }
    if (this.#host.now() - (this.#inputEndedAt ?? Infinity) > patienceMs && waitsToPop(request)) return this.#end()
    if (remote.size === 0) this.#since.answer = this.#host.now()
    remote.add(request)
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
      if (bytes.unreported >= readStepBytes) {
        this.remote.reportRead(bytes.unreported)
        bytes.unreported = 0
      }
      if (this.#next !== undefined) this.#readRequests()
    })
  }

  #end(): void {
    if (this.remote.size === 0) return this.#close()
    this.#phase = "ending"
    this.#next = undefined
    this.remote.end(this.#inputEndedAt !== null && this.#host.now() - this.#since.answer > patienceMs)
  }

  #close(lastOutput: Bytes = ""): void {
    if (this.#phase === "closed") return
    this.#write(lastOutput)
    this.#leaveOwner()
    this.#since.read = this.#host.now()
    this.#socket.end()
  }

  #leaveOwner(): void {
    this.remote.close()
    this.#phase = "closed"
    this.#next = undefined
  }
}
