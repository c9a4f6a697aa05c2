/** The receiving half of a call: its admission, its messages and its time limits. A transport feeds it. */
import { Shutdown } from "@distkv/core"
import type { Need } from "@distkv/core/internal"
import { Exit } from "effect"
import type { Duplex } from "node:stream"
import { Caller } from "../../access/Caller.ts"
import { decode, Malformed } from "../wire/Decode.ts"
import type { MessageName } from "../wire/Messages.ts"
import type { EtcdNode } from "./EtcdNode.ts"
import { Inbox } from "./Inbox.ts"
import type { Method, Receiver } from "./Method.ts"
import { type OpenCall, tickMs } from "./OpenCalls.ts"
import { ServedCall } from "./ServedCall.ts"
import { type Failure, Status, statuses } from "./Status.ts"
import type { Arrival, Wire } from "./Wire.ts"

/** The bytes that a client may still send to a paused call. */
export const windowBytes: number = 256 * 1024

/** A stream or a waiter takes up to 10 KB, as much as this many watches of one stream. */
const watchesOfCall = 6

const noRequest = new Status("Internal", "grpc: the request ended without a whole message")
export const slowRequest: Status = new Status("DeadlineExceeded", "distkv: the request did not arrive in time")

export class Exchange extends ServedCall implements OpenCall {
  previous: OpenCall | null = null
  next: OpenCall | null = null
  readonly #arrival: Arrival
  readonly #inbox = new Inbox()
  /** `awaiting` the only request, then `serving` it; or `checking` the credential, then `receiving` a stream. */
  #phase: "awaiting" | "checking" | "serving" | "receiving" = "awaiting"
  #receiver: Receiver<MessageName> | null = null
  /** The size of the request that is being served, and all that is taken from `bodyBytes`. */
  #requestBytes = 0
  #heldBytes = 0
  #isPaused = false
  #isWirePaused = false
  #isScheduled = false
  #isFinished = false
  #isCatchingUp = false
  /** Times in milliseconds: of a request that is not whole, and of a client that takes nothing. */
  #arrivingMs = 0
  #stalledMs = 0

  constructor(node: EtcdNode, method: Method, wire: Wire, arrival: Arrival) {
    super(node, method, wire, arrival)
    this.#arrival = arrival
    node.calls.add(this)
  }

  /** Call it once, before the others. */
  begin(): void {
    const refusal = this.#admit(false)
    if (refusal !== null) this.fail(refusal)
    else if (this.method.kind === "duplex") {
      this.#phase = "checking"
      this.ticket.account.slices.run(() => this.guard(() => this.#confirm(null)))
    }
  }

  /** Takes bytes of the request: messages with gRPC's prefixes, cut anywhere. */
  push(chunk: Uint8Array): void {
    if (this.isOver || this.#phase === "serving") return
    this.#inbox.add(chunk)
    this.#schedule()
  }

  /** The client sends no more. */
  finish(): void {
    this.#isFinished = true
    if (this.#phase !== "serving") this.#schedule()
  }

  /** The client has the response, or is gone. */
  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.abort()
    this.outbox.clear()
    this.node.calls.remove(this)
    // The wait for the tokens cannot be cancelled, so it counts to its end.
    if (!this.#isCatchingUp) this.ticket.close()
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    // The node may be in the middle of its turn.
    queueMicrotask(() => this.#schedule())
  }

  tick(isLeaderless: boolean): void {
    if (this.isClosed) return
    const { outbox, node: { limits } } = this
    this.#stalledMs = (outbox.size > 0 || this.isOver) && !outbox.hasMoved ? this.#stalledMs + tickMs : 0
    outbox.hasMoved = false
    if (this.#stalledMs > limits.writeTimeoutMs) return this.cutOff()
    const isArriving = this.#phase === "awaiting" || (this.#phase === "receiving" && !this.#inbox.isEmpty)
    this.#arrivingMs = isArriving && !this.#isWirePaused ? this.#arrivingMs + tickMs : 0
    if (this.#arrivingMs > limits.requestTimeoutMs) this.fail(slowRequest)
    else if (performance.now() > this.deadline + tickMs) this.fail(statuses.deadlineExceeded)
    else if (isLeaderless && this.requiresLeader && this.#isEndless) this.fail(statuses.noLeader)
  }

  drain(): void {
    if (this.#isEndless) this.fail(new Shutdown())
  }

  get #isEndless(): boolean {
    return this.method.kind !== "unary" || this.method.pool === "watches"
  }

  /** Counts the call against its credential. Returns the reason to refuse it, or null. */
  #admit(hasCaughtUp: boolean): Failure | null {
    const { identified, method, node } = this
    const isKnown = identified instanceof Caller
    const hasRoom = node.connections.claim(this.#arrival.connection as Duplex, isKnown ? identified.account : null)
    if (!hasRoom) return statuses.tooManyRequests
    if (node.state.draining) return new Shutdown()
    if (!isKnown && method.role !== "public" && (hasCaughtUp || !node.gate.isInDoubt(identified))) return identified
    if (this.requiresLeader && node.backend.summary()?.leader === null) return statuses.noLeader
    return this.ticket.take(method.pool, method.pool === "watches" ? watchesOfCall : 1, method.hasReserve)
  }

  /** Reads the inbox in the caller's time. */
  #schedule(): void {
    if (this.isOver) return
    if (!this.#isScheduled) {
      this.#isScheduled = true
      this.ticket.account.slices.run(() => {
        this.#isScheduled = false
        this.guard(() => this.#read())
      })
    }
    if (this.#isScheduled) this.#account()
  }

  #read(): void {
    const { maxMessageBytes } = this.node.limits
    // After this many, the other calls have their turn.
    for (let count = 0; count < 64; count++) {
      if (this.isOver || this.#isPaused || (this.#phase !== "awaiting" && this.#phase !== "receiving")) {
        return this.#account()
      }
      const bytes = this.#inbox.take(maxMessageBytes)
      if (bytes === null) return this.#isFinished ? this.#endRequests() : this.#account()
      if (bytes instanceof Status) return this.fail(bytes)
      const request = decode(this.method.request, bytes)
      if (request instanceof Malformed) {
        return this.fail(new Status("Internal", `grpc: error unmarshalling request: ${request.message}`))
      }
      this.#arrivingMs = 0
      if (this.#receiver === null) return this.#accept(request, bytes.length)
      // Each request of a stream counts against the rate.
      const refusal = this.#refusal()
      if (refusal !== null) return this.fail(refusal)
      this.#receiver.receive(request)
    }
    queueMicrotask(() => this.#schedule())
  }

  #accept(request: object, bytes: number): void {
    this.#phase = "serving"
    this.#requestBytes = bytes
    this.#account()
    if (!this.isOver) this.#confirm(request)
  }

  #endRequests(): void {
    if (this.#receiver === null || !this.#inbox.isEmpty) return this.fail(noRequest)
    this.#phase = "serving"
    this.#account()
    this.#receiver.finish()
  }

  /** Counts the bytes that the call holds, and stops the client while they are not read. */
  #account(): void {
    if (this.isOver) return
    const isWaiting = this.#isScheduled || this.#isPaused || this.#phase === "checking"
    const shouldPause = isWaiting && this.method.kind === "duplex" && !this.#inbox.isEmpty
    const bytes = this.#requestBytes + this.#inbox.held + (shouldPause ? windowBytes : 0)
    const more = bytes - this.#heldBytes
    this.#heldBytes = bytes
    if (more < 0) this.ticket.give("bodyBytes", -more)
    const refusal = more > 0 ? this.ticket.take("bodyBytes", more) : null
    if (refusal !== null) return this.fail(refusal)
    if (shouldPause === this.#isWirePaused) return
    this.#isWirePaused = shouldPause
    if (shouldPause) this.wire.pause()
    else this.wire.resume()
  }

  /** Starts the method once the node's tokens are recent enough. */
  #confirm(request: object | null): void {
    const { method, node: { gate, run } } = this
    if (method.role === "public" || !gate.isInDoubt(this.identified)) return this.#start(request)
    const own = method.kind === "duplex" ? method.need?.() : method.need?.(request!)
    const need: Need = own ?? (method.pool === "localCalls" ? "status" : "leader")
    const goOn = (exit: Exit.Exit<void, Failure>): void => {
      this.#isCatchingUp = false
      this.ticket.close()
      if (this.isOver) return
      if (Exit.isFailure(exit)) return this.failCause(exit.cause)
      this.identified = gate.identify(this.#arrival.connection, this.#arrival.secret)
      this.ticket = this.openTicket()
      this.#heldBytes = 0
      const refusal = this.#admit(true)
      if (refusal !== null) return this.fail(refusal)
      this.#account()
      this.guard(() => this.#start(request))
    }
    this.#isCatchingUp = true
    // The node ends the wait in the middle of its turn.
    run(gate.catchUp(need, this.timeout))
      .addObserver((exit) => queueMicrotask(() => this.ticket.account.slices.run(() => goOn(exit))))
  }

  #refusal(): Failure | null {
    const { identified, method: { role } } = this
    if (role === "public") return null
    return identified instanceof Caller ? identified.ended() ?? identified.refusal(role) : identified
  }

  #start(request: object | null): void {
    const { method } = this
    const refusal = this.#refusal()
    if (refusal !== null) return this.fail(refusal)
    if (this.#isEndless && method.role !== "public") this.ticket.whenRevoked((reason) => this.fail(reason))
    if (method.kind !== "duplex") return method.serve(this, request!)
    this.#receiver = method.open(this)
    this.#phase = "receiving"
    this.#read()
  }
}
