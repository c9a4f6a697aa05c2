/** The responding half of a call: what a method sends, how the call ends, and what is recorded about it. */
import { Shutdown } from "@distkv/core"
import type { Backend, Cancel, Run } from "@distkv/core/internal"
import { Cause, Effect, Exit, Option, type Scope, Stream, type Tracer } from "effect"
import { countQuotaRefusal } from "../../access/admission/Refusals.ts"
import { Ticket } from "../../access/admission/Ticket.ts"
import { Caller } from "../../access/Caller.ts"
import { findCertificate } from "../../access/ClientCertificate.ts"
import type { Identified } from "../../access/Gate.ts"
import { parseTraceparent, putUnder } from "../../CallerSpans.ts"
import { frame, prefixBytes, writePrefix } from "../wire/Framing.ts"
import type { MessageName } from "../wire/Messages.ts"
import type { EtcdNode } from "./EtcdNode.ts"
import type { Call, Method } from "./Method.ts"
import { Outbox } from "./Outbox.ts"
import { nameOperation, nameOutcome } from "./Records.ts"
import { beyondLimit, type Failure, Status, statuses, toStatus } from "./Status.ts"
import type { Arrival, Wire } from "./Wire.ts"

/** etcd's limit for a call, with its default election timeout. */
const maxTimeoutMs = 7000
/** Lets the client see its own deadline pass, which is what its callers test for. */
const deadlineSlackMs = 50
/** gRPC's clients take no more. */
const maxResponseBytes = 2 ** 31 - 1

export abstract class ServedCall implements Call<MessageName> {
  readonly node: EtcdNode
  readonly requiresLeader: boolean
  identified: Identified
  ticket: Ticket
  isOver = false
  isWrite: boolean
  protected readonly method: Method
  protected readonly wire: Wire
  protected readonly outbox: Outbox
  /** In milliseconds of the monotonic clock. */
  protected readonly deadline: number
  /** True once the client is gone, or has the whole response. */
  protected isClosed = false
  readonly #startedMs: number
  readonly #span: Tracer.Span | null
  readonly #arrival: Arrival
  #listeners: Array<() => void> | null = null
  /** True between the pieces of a message, when no status can be sent. */
  #isWithinMessage = false

  constructor(node: EtcdNode, method: Method, wire: Wire, arrival: Arrival) {
    this.node = node
    this.method = method
    this.wire = wire
    this.requiresLeader = arrival.requiresLeader
    this.isWrite = method.role === "write" || method.role === "admin"
    this.identified = node.gate.identify(arrival.connection, arrival.secret)
    this.ticket = this.openTicket()
    this.outbox = new Outbox(wire, (bytes) => this.ticket.give(this.#replyPool, bytes))
    this.#arrival = arrival
    this.#startedMs = node.metrics.begin()
    this.deadline = this.#startedMs + arrival.timeoutMs
    this.#span = node.spans?.start(method.path.slice(1), parseTraceparent(arrival.traceparent), "server") ?? null
  }

  abstract pause(): void
  abstract resume(): void
  /** Gives back all that the call holds. */
  abstract close(): void

  get caller(): Caller {
    if (this.identified instanceof Caller) return this.identified
    throw new Error(`${this.method.path} asked for the caller of a call without a credential`)
  }

  get backend(): Backend {
    return this.#span?.sampled === true ? this.caller.backend.withFibers(this.run) : this.caller.backend
  }

  get run(): Run {
    const [span, { run }] = [this.#span, this.node]
    return span?.sampled === true ? (effect) => run(putUnder(span)(effect)) : run
  }

  get timeout(): number {
    if (this.deadline === Infinity) return maxTimeoutMs
    return Math.max(1, Math.min(maxTimeoutMs, Math.ceil(this.deadline - performance.now()) + deadlineSlackMs))
  }

  get #replyPool(): "replyBytes" | "streamBytes" {
    return this.method.kind === "unary" ? "replyBytes" : "streamBytes"
  }

  reply(message: object): void {
    this.send(message)
    this.end()
  }

  send(message: object): boolean {
    if (this.isOver) return false
    try {
      return this.sendFramed(frame(this.method.response, message))
    } catch (thrown) {
      this.failCause(Cause.die(thrown))
      return false
    }
  }

  sendFramed(bytes: Uint8Array): boolean {
    if (this.isOver) return false
    // A call is told of a revocation only after the node's turn, in which a read may have seen later entries.
    const ended = this.isWrite || this.method.role === "public" ? null : this.caller.ended()
    const isLenient = this.isWrite || this.#isWithinMessage || this.method.kind !== "unary"
    const refusal = ended ?? this.ticket.take(this.#replyPool, bytes.length, isLenient)
    if (refusal === null) this.outbox.add(bytes)
    // "Too many requests" would say that the write was not made.
    else this.fail(this.isWrite ? statuses.timedOut : refusal)
    return refusal === null && !this.outbox.isBehind
  }

  whenDrained(listener: () => void): void {
    if (this.isOver) return
    const guarded = (): void => this.ticket.account.slices.run(() => this.guard(listener))
    if (this.outbox.isBehind) this.outbox.onDrained = guarded
    else queueMicrotask(guarded)
  }

  sendPieces<E, R>(length: number, pieces: Stream.Stream<Uint8Array, E, R>): Effect.Effect<void, E, R> {
    return Effect.suspend(() => {
      if (length > maxResponseBytes) this.fail(beyondLimit("the response would exceed 2 GiB; read it in pages"))
      if (!this.isWrite) this.ticket.whenRevoked((reason) => this.fail(reason))
      this.sendFramed(writePrefix(Buffer.allocUnsafe(prefixBytes), Math.min(length, maxResponseBytes)))
      if (this.isOver) return Effect.interrupt
      this.#isWithinMessage = true
      let left = length
      const drained = Effect.callback<void>((resume) => this.whenDrained(() => resume(Effect.void)))
      const miscounted = (): Effect.Effect<never> => Effect.die(new Error(`a response has not its ${length} bytes`))
      return Stream.runForEach(pieces, (piece) => {
        if ((left -= piece.length) < 0) return miscounted()
        return this.sendFramed(piece) ? Effect.void : this.isOver ? Effect.interrupt : drained
      }).pipe(Effect.andThen(() => {
        this.#isWithinMessage = left > 0
        return left > 0 ? miscounted() : Effect.void
      }))
    })
  }

  end(): void {
    this.#finish(statuses.ok, "ok")
  }

  fail(failure: Failure): void {
    countQuotaRefusal(this.node.backend, failure)
    let status = toStatus(failure)
    if (status === statuses.invalidToken && !(this.identified instanceof Caller)) {
      status = refuseStranger(this.#arrival)
    } else if (status.kind === "Unavailable" && performance.now() >= this.deadline) status = statuses.deadlineExceeded
    this.#finish(status, nameOutcome(failure))
  }

  failCause(cause: Cause.Cause<Failure>): void {
    const failure = Cause.findErrorOption(cause)
    if (Option.isSome(failure)) return this.fail(failure.value)
    if (Cause.hasInterruptsOnly(cause)) return this.fail(new Shutdown())
    this.node.run(Effect.logError(`unexpected error while serving ${this.method.path}`, cause))
    this.fail(statuses.defect)
  }

  fork(effect: Effect.Effect<object | void, Failure, Scope.Scope>): void {
    if (this.isOver) return
    const fiber = this.run(Effect.scoped(effect))
    // The call may end inside the fiber.
    this.onEnd(() => queueMicrotask(() => fiber.interruptUnsafe()))
    fiber.addObserver((exit) => {
      if (Exit.isFailure(exit)) this.failCause(exit.cause)
      else if (exit.value === undefined) this.end()
      else this.reply(exit.value)
    })
  }

  onEnd(listener: Cancel): void {
    if (listener === null) return
    if (this.isOver) listener()
    else (this.#listeners ??= []).push(listener)
  }

  protected openTicket(): Ticket {
    return new Ticket(this.identified instanceof Caller ? this.identified.account : this.node.gate.anonymous)
  }

  /** Runs code of the method, unless the call is over. */
  protected guard(work: () => void): void {
    if (this.isOver) return
    try {
      work()
    } catch (thrown) {
      this.failCause(Cause.die(thrown))
    }
  }

  /** Ends the call without a status. */
  protected abort(): void {
    this.#finish(null, "aborted")
  }

  protected cutOff(): void {
    this.abort()
    this.wire.reset()
    this.close()
  }

  #finish(status: Status | null, outcome: string): void {
    if (this.isOver) return
    const { backend, metrics, spans } = this.node
    this.isOver = true
    this.outbox.onDrained = null
    metrics.end(nameOperation(this.method), outcome, this.#startedMs)
    if (this.#span?.sampled === true) {
      const attributes = { "distkv.outcome": outcome, "distkv.node.id": backend.summary()?.nodeId ?? "" }
      spans?.end(this.#span, attributes, status !== null && isFault(status) ? outcome : undefined)
    }
    if (status !== null && this.#isWithinMessage) this.cutOff()
    else if (status !== null) this.outbox.end(status)
    for (const listener of this.#listeners ?? []) {
      try {
        listener()
      } catch (thrown) {
        this.failCause(Cause.die(thrown))
      }
    }
    this.#listeners = null
  }
}

/** As in etcd, a valid certificate of an unknown user has no permissions. */
const refuseStranger = ({ connection, secret }: Arrival): Status => {
  if (secret !== undefined) return statuses.invalidToken
  const certificate = findCertificate(connection)
  if (certificate === undefined) return statuses.userEmpty
  return "message" in certificate
    ? new Status("Unauthenticated", `distkv: ${certificate.message}`)
    : statuses.permissionDenied
}

/** True if the node is at fault, like a status of HTTP from 500 on. */
const isFault = (status: Status): boolean =>
  status.kind === "Unavailable" || status.kind === "Internal" || status.kind === "DataLoss" ||
  status === statuses.noSpace
