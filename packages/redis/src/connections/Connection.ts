/**
 * One client of this replica: its socket, its login, its greeting and its limits. `RemoteClient` has its requests,
 * and `ClientInput` and `ClientOutput` its buffers.
 *
 *     phase       meaning
 *     loggingIn   A login is being checked, and further requests wait.
 *     open        Requests are read and forwarded.
 *     ending      Nothing more is read, and the owner answers what it has got.
 *     closed      The owner has forgotten the client. The socket may still be sending.
 */
import { Effect } from "effect"
import type { Settings } from "../commands/Greeting.ts"
import { findCommand, waitsToPop } from "../commands/Table.ts"
import type { Hold, Output, Text } from "../forwarding/Messages.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { limitsBeforeLogin } from "../protocol/Limits.ts"
import { isPlain, outline, type RawRequest, toRequest } from "../protocol/RawRequest.ts"
import { ProtocolError } from "../protocol/RequestParser.ts"
import { answerGreeting } from "./answerGreeting.ts"
import { ClientInput, type Demand } from "./ClientInput.ts"
import { ClientOutput, type Piece, toPiece } from "./ClientOutput.ts"
import type { ClientSocket, ConnectionHost } from "./ConnectionHost.ts"
import * as Limits from "./Limits.ts"
import { isNamed, type Permit, splitLogin } from "./Login.ts"
import { Patience, patienceMs } from "./Patience.ts"
import { RemoteClient } from "./RemoteClient.ts"
import { notKept } from "./Subscribers.ts"

/** Why requests find no owner. */
export interface Outage {
  readonly reason: string
  /** The code of an error for the clients, such as `OOM`. Null if the cause may pass by itself. */
  readonly code: string | null
}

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
  /** What the greeting has chosen. */
  readonly #settings: Settings
  readonly #patience: Patience
  /** Why the login that is being checked has to wait. */
  #loginProblem: string | null = null
  readonly #input: ClientInput
  readonly #output: ClientOutput
  /** When the waits for a login and for its check have begun. */
  readonly #since = { login: 0, check: 0 }

  constructor(id: number, socket: ClientSocket, host: ConnectionHost) {
    this.id = id
    this.remote = new RemoteClient(id, socket.addresses, host)
    this.#settings = { id, protocol: 2, name: "", database: 0 }
    this.#socket = socket
    this.#host = host
    this.#patience = new Patience(host.now)
    this.#input = new ClientInput(host.buffers, this.remote, socket.setPaused)
    const reportRead = (bytes: number): void => this.remote.reportRead(bytes)
    const onWritten = (): void => {
      if (this.#input.next !== undefined) this.#readRequests()
    }
    this.#output = new ClientOutput(host.buffers, { write: socket.write, now: host.now, reportRead, onWritten })
  }

  get bufferedBytes(): number {
    return this.#input.unsentBytes + this.#input.unansweredBytes + this.#output.bytes
  }

  /** Whether it has read nothing of its output for this time, or has stopped in the middle of its input. */
  isIdleWithBuffers(ms: number): boolean {
    const { buffers, now } = this.#host
    const { readAt, unreadBytes } = this.#output
    if (unreadBytes > 0) return now() - readAt >= ms
    // It may be waiting for its turn, which is in vain only if input takes most of the memory.
    const { isPaused, receivedAt, unsentBytes } = this.#input
    if (isPaused && buffers.unsentBytes < buffers.readAheadBytes) return false
    return unsentBytes >= Limits.littleInputBytes && now() - receivedAt >= ms
  }

  /** Leaves the client with the rights that its connection has without a secret. This is also the first call. */
  resetLogin(): void {
    this.permit = null
    this.#since.login = this.#host.now()
    this.#logIn(undefined, () => {})
  }

  receive(chunk: Buffer): void {
    if (this.#phase === "ending" || this.#phase === "closed") return
    this.#input.push(chunk, this.#host.now())
    this.#readRequests()
    this.#host.limitBuffers()
  }

  /** The client sends no more. Its requests are still answered, unless it has given up and no owner has them. */
  endInput(): void {
    const { receivedAt } = this.#input
    const loginMs = this.#phase === "loggingIn" ? this.#host.now() - Math.max(this.#since.check, receivedAt) : 0
    this.#patience.endInput(this.remote.size > 0 ? this.#patience.waitedMs : loginMs)
    const isWithOwner = this.remote.size > 0 && this.#host.takesRequests()
    if (this.#patience.input === "givenUp" && !isWithOwner) this.#close()
    else this.#readRequests()
  }

  /** This node shuts down. The requests that have arrived are still answered. */
  drain(): void {
    this.#patience.endInput(0)
    this.#readRequests()
  }

  destroy(): void {
    this.#leaveOwner()
    this.#output.drop()
    this.#host.remove(this.id)
    this.#socket.destroy()
  }

  /** Destroys it because of a limit, which the log names. */
  expel(reason: string): void {
    this.#host.closures.report(this.#socket.addresses.address, reason)
    this.destroy()
  }

  hold(replies: Hold<Text>): void {
    this.#output.held = replies
  }

  /** `messages` are those of the same packet. */
  takeOutput(output: Output<Text>, messages: ReadonlyArray<Piece> = []): void {
    if (this.#phase === "closed") return
    if (output.close === "now") return this.expel(Limits.describeUnread(this.#host.budget.clientBytes))
    if (output.hasGap === true && !this.remote.hasGap) {
      this.#host.closures.report(this.#socket.addresses.address, notKept)
    }
    this.remote.takeOutput(output)
    this.#patience.beginWait()
    const passed = this.remote.hasGap ? { ...output, published: undefined } : output
    if (!this.#output.writeOutput(passed, messages)) return this.expel("this replica lacks its stored replies")
    if (output.close !== undefined) this.#close()
    else if (this.remote.hasGap) this.#end()
    else this.#readRequests()
  }

  /** After an orderly loss, no unanswered request has had an effect. */
  loseOwner(isOrderly: boolean): void {
    if (this.#patience.input === "givenUp" || !this.remote.loseOwner(isOrderly)) this.#close()
  }

  /** If it is a subscriber, it gets its replies but no more messages, and is then closed. */
  missMessages(reason: string): void {
    const { remote } = this
    if (this.#phase === "closed" || remote.hasGap || !remote.state.isSubscribed) return
    remote.hasGap = true
    this.#host.closures.report(this.#socket.addresses.address, reason)
    this.#end()
  }

  /** The journal may lack the replies of earlier owners. Only a closed connection says that an outcome is unknown. */
  loseReplies(): void {
    if (this.remote.mayHaveWritten) this.#close()
  }

  joinOwner(): void {
    if (this.#phase === "closed") return
    this.remote.joinOwner(this.#patience.input !== "open")
    if (this.remote.size === 0) this.#patience.beginWait()
  }

  /** Enforces the time limits of the client itself. */
  checkTimes(now: number): void {
    const { buffers } = this.#host
    const { readAt, unreadBytes } = this.#output
    const hasRequests = this.remote.size > 0 || this.#input.next !== undefined
    const mustRead = this.#phase === "closed" ||
      unreadBytes >= (hasRequests ? 1 : Limits.unreadLimitOf(buffers.maxBytes))
    if (mustRead && now - Math.max(readAt, this.#input.receivedAt) > Limits.stallTimeoutMs) {
      return this.expel(Limits.describeStall(buffers.readAheadBytes))
    }
    const isLate = this.#phase !== "loggingIn" && now - this.#since.login > Limits.loginTimeoutMs
    if (this.permit === null ? isLate : !this.permit.isValid()) return this.destroy()
    if (this.#input.next !== undefined) this.#readRequests()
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
    if (outage === null || this.#phase === "closed") return null
    const isWaiting = this.remote.size > 0 || this.remote.state.isSubscribed
    if (!isWaiting) return null
    const { code, reason } = outage
    const limitMs = Math.min(this.#host.outageTimeoutMs, code === null ? Infinity : Limits.lastingFailureMs)
    if (this.#patience.countOutage(elapsedMs) < limitMs) return null
    this.#close(
      code === null || this.remote.mayHaveWritten ? "" : encodeError(`${code} ${reason}`).repeat(this.remote.size)
    )
    return reason
  }

  #readRequests(): void {
    if (this.permit?.isValid() === false) return this.destroy()
    while (this.#phase === "open") {
      const next = this.#input.peek(this.permit === null ? limitsBeforeLogin : this.#host.budget.request)
      if (next === undefined && this.#patience.input !== "open") this.#end()
      if (next === undefined || this.#mustWait(next)) break
      this.#input.advance()
      if (next instanceof ProtocolError) this.#refuse(next)
      else this.#dispatch(next)
    }
    if (this.#phase !== "closed") this.#input.regulate(this.#demand)
  }

  get #demand(): Demand {
    const { next, receivedBytes } = this.#input
    // A paused socket would not tell that the client has left during its login, so its first bytes are always read.
    if (this.#phase === "loggingIn" && receivedBytes > limitsBeforeLogin.bytes) return "none"
    if (next === undefined) return "next"
    // Many clients read nothing until they have sent their whole pipeline, so each side would wait for the other.
    const { readAt, unreadBytes } = this.#output
    const isStuck = unreadBytes > 0 && Math.min(this.#host.now() - readAt, this.#patience.waitedMs) > patienceMs
    return isStuck && this.permit !== null ? "ahead" : "none"
  }

  #refuse({ excess, reply }: ProtocolError): void {
    if (excess !== undefined && this.permit !== null) this.#host.closures.report(this.#socket.addresses.address, excess)
    this.#close(reply)
  }

  /** What this replica may answer itself waits for all earlier answers, to keep their order. */
  #mustWait(next: RawRequest | ProtocolError): boolean {
    const { bytes, size } = this.remote
    if (this.permit === null || next instanceof ProtocolError || splitLogin(outline(next)) !== undefined) {
      return size > 0 || this.#output.unreadBytes > 0
    }
    // The owner limits the output of its replies, but it does not see those to a greeting.
    if (!this.remote.hasBegun && this.#output.unreadBytes >= Limits.readStepBytes) return true
    return size >= Limits.pipelineRequests || bytes >= this.#input.windowBytes || !this.permit.admit()
  }

  #dispatch(raw: RawRequest): void {
    // Logins and greetings are read here, so they need all their arguments as strings.
    const hasLargeData = !isPlain(raw) && (findCommand(outline(raw))?.access ?? "none") !== "none"
    if (hasLargeData && this.permit !== null) return this.#forward(raw)
    const request = toRequest(raw)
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

  #forward(request: RawRequest): void {
    const { remote } = this
    const reply = remote.hasBegun ? undefined : answerGreeting(this.#settings, outline(request))
    if (reply !== undefined) {
      const { id: _, ...settings } = this.#settings
      remote.greet(settings)
      return this.#write(reply)
    }
    if (this.#patience.hasEndedLongAgo && waitsToPop(outline(request))) return this.#end()
    if (remote.size === 0) this.#patience.beginWait()
    remote.add(request)
  }

  #write(text: Bytes): void {
    this.#output.write(toPiece(text))
  }

  #end(): void {
    if (this.remote.size === 0) return this.#close()
    this.#phase = "ending"
    this.#input.next = undefined
    this.remote.end(this.#patience.input !== "open" && this.#patience.waitedMs > patienceMs)
  }

  #close(lastOutput: Bytes = ""): void {
    if (this.#phase === "closed") return
    this.#write(lastOutput)
    this.#leaveOwner()
    this.#output.readAt = this.#host.now()
    this.#socket.end()
  }

  #leaveOwner(): void {
    this.remote.close()
    this.#phase = "closed"
    this.#input.close()
  }
}
