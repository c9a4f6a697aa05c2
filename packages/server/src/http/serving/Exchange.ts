/** One request that does not go through Effect's router, from its arrival to its answer. */
import { codeOf, defect, problemOf } from "@distkv/client/internal"
import { type KeyNotFound, Overloaded, type ServiceError, Shutdown } from "@distkv/core"
import type { Done } from "@distkv/core/internal"
import { Cause, Effect, Exit, Option, Result } from "effect"
import type { IncomingMessage, ServerResponse } from "node:http"
import { type Answer, problemAnswer } from "../protocol/Answer.ts"
import type { HeaderLines } from "../protocol/Head.ts"
import { hangUp } from "../protocol/Replies.ts"
import { dropBody, readBody, refuseDeclared } from "../protocol/RequestBody.ts"
import { type Cancel, inFiber } from "./HotCalls.ts"
import { maxBodyOf, type Route } from "./Route.ts"
import { type Runner, runnerOf } from "./Runner.ts"
import type { Serving } from "./Serving.ts"

/** Additional headers for `KeyNotFound`, which is also the result of a read. */
type OfAbsent = (error: KeyNotFound) => HeaderLines
const nothing: OfAbsent = () => ""

/**
 * Answers exactly once, or never if the client disconnects first. The call is then cancelled, except for a write that
 * was already submitted.
 */
export class Exchange {
  readonly #serving: Serving
  readonly #request: IncomingMessage
  readonly #response: ServerResponse
  readonly #route: Route
  readonly #startedMs: number
  #cancel: Cancel = null
  #abandonBody: (() => void) | undefined
  #ended = false
  #watched = false
  /** True while the call is being started: an answer now is available immediately. */
  #atOnce = false
  /** Additional headers for `KeyNotFound`. */
  #ofAbsent: OfAbsent = nothing

  constructor(serving: Serving, request: IncomingMessage, response: ServerResponse, route: Route) {
    this.#serving = serving
    this.#request = request
    this.#response = response
    this.#route = route
    this.#startedMs = serving.metrics.begin()
  }

  get runner(): Runner {
    return runnerOf(this.#serving, this.#request)
  }

  /** Watches for the client to disconnect. Calls that are answered immediately do not need it. */
  #watch(): void {
    if (this.#watched) return
    this.#watched = true
    this.#response.on("close", () => {
      this.#abandonBody?.()
      if (this.#ended) return
      this.#end("aborted")
      this.#cancel?.()
    })
  }

  /** Runs the call in its own fiber and answers with its result. */
  run(call: () => Effect.Effect<Answer, ServiceError>): void {
    this.begin<Answer>((done) => inFiber(this.runner.run, call, done), (answer) => answer)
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
    const ended = this.#serving.caller.ended()
    if (ended !== null) return this.fail(ended)
    this.#ofAbsent = ofAbsent
    const done = (exit: Exit.Exit<A, ServiceError>): void => {
      if (this.#ended) return
      const answered = Result.try(() => {
        // A read may have waited for a revision after the end of its token.
        const late = this.#route.operation === "get" ? this.#serving.caller.ended() : null
        if (late !== null) this.fail(late)
        else if (Exit.isSuccess(exit)) this.#answer("ok", wording(exit.value))
        else this.#refuse(exit.cause)
      })
      if (Result.isSuccess(answered)) return
      if (!this.#ended) return this.#refuse(Cause.die(answered.failure))
      // The answer could not be written. If the connection stayed open, the client would wait for it.
      this.runner.run(Effect.logError("unexpected error while sending a reply", answered.failure))
      hangUp(this.#response)
    }
    this.#atOnce = true
    const begun = Result.try(() => call(done))
    if (Result.isFailure(begun)) done(Exit.die(begun.failure))
    else this.#cancel = begun.success
    this.#atOnce = false
    if (!this.#ended) this.#watch()
  }

  /** Reads the body and makes the call. Refuses a body over the route's limit, or over the limit for all bodies. */
  withBody(expectsContinue: boolean, call: (body: Buffer) => void): void {
    const limit = maxBodyOf(this.#route, this.#serving)
    const refused = refuseDeclared(this.#request, limit)
    if (refused !== undefined) {
      if (expectsContinue) this.#response.setHeader("Connection", "close")
      else dropBody(this.#request)
      return this.fail(refused)
    }
    if (expectsContinue) this.#response.writeContinue()
    this.#watch()
    this.#abandonBody = readBody(
      this.#request,
      limit,
      this.#serving.budget,
      call,
      (failure) => this.fail(failure)
    )
  }

  fail(error: ServiceError, status?: number): void {
    const headers = this.#serving.view.failureHeaders(error)
    const all = error._tag === "KeyNotFound" ? headers + this.#ofAbsent(error) : headers
    this.#answer(codeOf(error), problemAnswer(problemOf(error, status), all))
  }

  #refuse(cause: Cause.Cause<ServiceError>): void {
    const failure = Cause.findErrorOption(cause)
    if (Option.isSome(failure)) return this.fail(failure.value)
    if (Cause.hasInterruptsOnly(cause)) return this.fail(new Shutdown())
    this.runner.run(Effect.logError("unexpected error while serving a request", cause))
    this.#answer(defect.code, problemAnswer(defect))
  }

  #end(outcome: string): void {
    this.#ended = true
    this.#serving.metrics.end(this.#route.operation, outcome, this.#startedMs)
  }

  #answer(outcome: string, answer: Answer): void {
    if (this.#ended) return
    const { outbox, replies, state: { draining } } = this.#serving
    // Only a read can still be refused, because a write has taken effect. The answer to `HEAD` has no body.
    const isSent = answer.body !== null && this.#route.operation === "get" && this.#request.method !== "HEAD"
    if (isSent && !replies.hasRoomFor(answer.body.length)) {
      return this.fail(tooManyReplies())
    }
    this.#end(outcome)
    if (this.#atOnce) outbox.post(this.#response, answer, draining)
    else replies.write(this.#response, answer, draining)
  }
}

/** The error of a read while other clients leave too many replies unread. */
export const tooManyReplies = () =>
  new Overloaded({ message: "too many replies are waiting to be read by clients; try again later", retryAfterMs: 1000 })
