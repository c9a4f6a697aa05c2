/**
 * One request, from its arrival until its client has read the answer. Every request has an exchange, and every answer
 * is written through it. So calls, bodies and unread bytes count against the caller's share, whatever the route does.
 */
import { codeOf, defect, problemOf } from "@distkv/client/internal"
import { type KeyNotFound, type Overloaded, type ServiceError, Shutdown, type Unauthorized } from "@distkv/core"
import { type Backend, type Cancel, type Done, inFiber, type Run } from "@distkv/core/internal"
import { Cause, Effect, Exit, Option, Result } from "effect"
import type { IncomingMessage, ServerResponse } from "node:http"
import { countQuotaRefusal } from "../../access/admission/Refusals.ts"
import { Ticket } from "../../access/admission/Ticket.ts"
import { type Answer, problemAnswer, writeAnswer } from "../protocol/Answer.ts"
import { hangUp, limitWriting } from "../protocol/HangUp.ts"
import type { HeaderLines } from "../protocol/Head.ts"
import { describeOverride } from "../protocol/MethodOverride.ts"
import type { Letter } from "../protocol/Outbox.ts"
import { dropBody, readBody, refuseDeclared } from "../protocol/RequestBody.ts"
import { maxBodyOf, type Route } from "./Route.ts"
import { refuseJson } from "./RouteChecks.ts"
import type { Serving, Shared } from "./Serving.ts"

/** Larger answers of reads are refused first, so that there is room for small ones and for those of writes. */
export const smallBytes = 64 * 1024

/** Additional headers for `KeyNotFound`, which is also the result of a read. */
type OfAbsent = (error: KeyNotFound) => HeaderLines
const nothing: OfAbsent = () => ""

/**
 * Answers exactly once, or never if the client disconnects first. The call is then cancelled, except for a write that
 * was already submitted.
 */
export class Exchange implements Letter {
  /** A `Serving` if the caller is known. */
  readonly shared: Shared | Serving
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly route: Route
  readonly ticket: Ticket
  /** The operation in the metrics. */
  operation: string | null
  /** True if the call changes nothing. It can then be refused until its answer is written. */
  isRead: boolean
  /** True while the client waits for `100 Continue`. */
  #expectsContinue: boolean
  readonly #startedMs: number
  #cancel: Cancel = null
  #abandonBody: (() => void) | undefined
  #answer: Answer | null = null
  #ended = false
  #watched = false
  /** True while the call is being started: an answer now is available immediately. */
  #atOnce = false
  #ofAbsent: OfAbsent = nothing

  constructor(
    shared: Shared | Serving,
    request: IncomingMessage,
    response: ServerResponse,
    route: Route,
    expectsContinue: boolean
  ) {
    this.shared = shared
    this.request = request
    this.response = response
    this.route = route
    this.ticket = new Ticket("caller" in shared ? shared.caller.account : shared.gate.anonymous)
    this.operation = route.operation
    this.isRead = request.method === "GET" || request.method === "HEAD"
    this.#expectsContinue = expectsContinue
    this.#startedMs = shared.metrics.begin()
  }

  /** The caller's view. Public routes have none. */
  get serving(): Serving {
    if ("caller" in this.shared) return this.shared
    throw new Error("a public route has asked for its caller")
  }

  /** Forks under the request's span, if it is sampled. */
  get fork(): Run {
    const { run, sampled } = this.shared
    const underSpan = sampled?.get(this.request)
    return underSpan === undefined ? run : (effect) => run(underSpan(effect))
  }

  /** The caller's backend. For a sampled request, its calls run under the span. */
  get backend(): Backend {
    const { backend, sampled } = this.serving
    return sampled?.has(this.request) === true ? backend.withFibers(this.fork) : backend
  }

  /** Runs a step of the request, and answers with a defect if it throws. */
  guard(step: () => void): void {
    try {
      step()
    } catch (thrown) {
      if (!this.#ended && !this.response.headersSent) return this.#refuse(Cause.die(thrown))
      // If the connection stayed open, the client would wait for the answer.
      this.fork(Effect.logError("unexpected error while sending a reply", thrown))
      this.watch()
      hangUp(this.response)
    }
  }

  /** Runs the call in its own fiber and answers with its result. */
  run(call: () => Effect.Effect<Answer, ServiceError>): void {
    // The answer is not the fiber's result. A fiber that has waited is old, and would keep it until a full collection.
    this.begin<Answer>((done) =>
      inFiber(
        this.fork,
        () => Effect.map(call(), (answer) => done(Exit.succeed(answer))),
        (exit) => Exit.isFailure(exit) && done(Exit.failCause(exit.cause))
      ), (answer) => answer)
  }

  /**
   * Starts a call and answers with its result, which `wording` encodes. If either throws, the answer is a defect.
   * `ofAbsent` returns additional headers for `KeyNotFound`.
   */
  begin<A>(
    call: (done: Done<A, ServiceError>) => Cancel,
    wording: (result: A) => Answer,
    ofAbsent: OfAbsent = nothing
  ): void {
    // The token may have ended while the body arrived.
    if (this.failIfRevoked()) return
    this.#ofAbsent = ofAbsent
    const done = (exit: Exit.Exit<A, ServiceError>): void =>
      this.guard(() => {
        // The ticket is told of a revocation only after the node's turn, in which a read may have seen later entries.
        if (this.#ended || (this.isRead && this.failIfRevoked())) return
        if (Exit.isSuccess(exit)) this.send(wording(exit.value))
        else this.#refuse(exit.cause)
      })
    this.#atOnce = true
    const begun = Result.try(() => call(done))
    if (Result.isFailure(begun)) done(Exit.die(begun.failure))
    else if (!this.#ended) this.#cancel = begun.success
    this.#atOnce = false
    if (this.#ended) return
    this.watch()
    // A write completes, because its caller must learn the outcome.
    if (this.isRead && this.route.rights !== "public") this.ticket.whenRevoked((reason) => this.#abandon(reason))
  }

  /** Reads the body and makes the call. Refuses a body over the route's limits, or over the caller's share. */
  withBody(call: (body: Buffer) => void): void {
    const { request, route, ticket } = this
    const limit = maxBodyOf(route, this.shared)
    const tooLarge = refuseDeclared(request, limit)
    if (tooLarge !== undefined) return this.refuse(tooLarge)
    if (this.#expectsContinue) this.response.writeContinue()
    this.#expectsContinue = false
    this.watch()
    const decode = (body: Buffer): void => {
      if (this.#ended) return
      const refusal = refuseJson(route, body)
      if (refusal === undefined) call(body)
      else this.fail(refusal)
    }
    const isUrgent = route.hasReserve && this.response.socket !== null
    this.#abandonBody = readBody(
      request,
      limit,
      ticket,
      (body) => ticket.account.slices[isUrgent ? "runSoon" : "run"](() => this.guard(() => decode(body))),
      (failure) => this.fail(failure)
    )
  }

  /** Refuses a request whose body was not read. The body is discarded, so that the client can read the answer. */
  refuse(error: ServiceError, status?: number, headers: HeaderLines = ""): void {
    const { request, shared } = this
    if (this.#expectsContinue) return this.fail(error, status, `${headers}Connection: close\r\n`)
    dropBody(request, this.ticket.account.slices)
    if (!shared.state.draining) return this.fail(error, status, headers)
    // The connection is closed after the answer. If the body were still arriving, the client would see a reset instead.
    this.watch()
    request.once("end", () => this.fail(error, status, headers))
  }

  fail(error: ServiceError, status?: number, more: HeaderLines = ""): void {
    countQuotaRefusal(this.shared, error)
    const headers = more + describeOverride(this.request) + this.shared.view.failureHeaders(error)
    const all = error._tag === "KeyNotFound" ? headers + this.#ofAbsent(error) : headers
    this.send(problemAnswer(problemOf(error, status), all, this.request), codeOf(error))
  }

  /** Returns true if the caller's credential has ended, which is then the answer. */
  failIfRevoked(): boolean {
    const ended = this.route.rights === "public" ? null : this.serving.caller.ended()
    if (ended !== null) this.fail(ended)
    return ended !== null
  }

  /** Answers, unless that has happened. `outcome` is for the metrics. */
  send(answer: Answer, outcome = "ok"): void {
    if (this.#ended) return
    const bytes = answer.body === null || this.request.method === "HEAD" ? 0 : answer.body.length
    // Pages are constants that a socket normally takes at once. One stranger must not get them refused for all.
    if (bytes > smallBytes && this.isRead && this.route.rights !== "public") {
      const full = this.ticket.take("replyBytes", bytes)
      if (full !== null) return this.fail(full)
    }
    this.finish(outcome)
    this.#answer = answer
    if (this.#atOnce && bytes <= smallBytes) this.shared.outbox.post(this)
    else this.deliver()
  }

  deliver(): void {
    this.guard(() => this.#write())
  }

  /** Writes the answer, and counts what the client has not taken. Over the caller's share, it closes the connection. */
  #write(): void {
    const { response, shared, ticket } = this
    writeAnswer(response, this.#answer!, shared.state.draining, shared.heads)
    this.#answer = null
    const unread = response.writableLength
    if (unread === 0 || response.destroyed) return ticket.close()
    ticket.give("replyBytes")
    this.watch()
    if (ticket.take("replyBytes", unread, true) === null) limitWriting(response, shared.writeTimeoutMs)
    else hangUp(response)
  }

  /** Ends the call, and counts its outcome. Only the first time counts. Streams call it instead of `send`. */
  finish(outcome: string): void {
    if (this.#ended) return
    this.#ended = true
    // The connection keeps its last exchange, which must not keep the call's fiber and so its result.
    this.#cancel = null
    this.#abandonBody?.()
    this.ticket.give(this.route.calls)
    this.ticket.give("bodyBytes")
    this.shared.metrics.end(this.operation, outcome, this.#startedMs)
  }

  /** Counts a request that may wait for long as watches, so that such requests leave room for calls. */
  countAsWatches(count: number): Overloaded | null {
    const full = this.ticket.take("watches", count)
    if (full === null) this.ticket.give(this.route.calls)
    return full
  }

  /** Closes the ticket with the response. Calls that are answered immediately do not need this. */
  watch(): void {
    if (this.#watched) return
    this.#watched = true
    if (this.response.destroyed) this.abort()
    else this.response.on("close", () => this.abort())
  }

  /** Ends the exchange, because the client has gone or has read everything. */
  abort(): void {
    const cancel = this.#cancel
    this.finish("aborted")
    this.ticket.close()
    cancel?.()
  }

  #abandon(reason: Unauthorized): void {
    if (this.#ended) return
    const cancel = this.#cancel
    this.guard(() => this.fail(reason))
    cancel?.()
  }

  #refuse(cause: Cause.Cause<ServiceError>): void {
    const failure = Cause.findErrorOption(cause)
    if (Option.isSome(failure)) return this.fail(failure.value)
    if (Cause.hasInterruptsOnly(cause)) return this.fail(new Shutdown())
    this.fork(Effect.logError("unexpected error while serving a request", cause))
    this.send(problemAnswer(defect), defect.code)
  }
}
