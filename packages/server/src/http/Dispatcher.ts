/** Admits each request, and passes it to its route unless the caller's rights, its share or the table refuse it. */
import { InvalidRequest, NotFound, Shutdown } from "@distkv/core"
import { Effect, Result } from "effect"
import type { IncomingMessage, ServerResponse } from "node:http"
import { Caller } from "../access/Caller.ts"
import type { Identified } from "../access/Gate.ts"
import { findSecret } from "../access/Secrets.ts"
import type { Handler } from "./listener/HttpListener.ts"
import { admitPipelined } from "./listener/Pipelines.ts"
import { noCache } from "./protocol/Answer.ts"
import { noteResponse } from "./protocol/BrokenRequest.ts"
import { refuseTransfer } from "./protocol/Codings.ts"
import { unwrapMethod } from "./protocol/MethodOverride.ts"
import { wantsLines } from "./protocol/Negotiation.ts"
import { dropBody, refuseDeclared } from "./protocol/RequestBody.ts"
import { parseQuery, type Query, type RequestTarget, splitTarget } from "./protocol/RequestTarget.ts"
import { methodsOf, noRoute, type Resource, resourceOf } from "./routes/RouteTable.ts"
import { catchUp } from "./serving/CatchingUp.ts"
import { Exchange } from "./serving/Exchange.ts"
import { NodeView } from "./serving/NodeView.ts"
import { defaultBodyBytes, type Serve } from "./serving/Route.ts"
import { refuseByRoute } from "./serving/RouteChecks.ts"
import type { Serving, Shared } from "./serving/Serving.ts"

/** The facts of a request at its arrival. */
interface Arrival {
  readonly identified: Identified
  readonly target: Result.Result<RequestTarget, InvalidRequest>
  readonly resource: Resource | undefined
  readonly expectsContinue: boolean
  /** True if it has waited for the node's tokens. */
  readonly hasCaughtUp: boolean
}

const ignore = (): void => undefined

const unknownPath = new NotFound({ message: "there is no such route; GET /docs lists them" })
const unknownExpectation = new InvalidRequest({ message: "the only supported Expect header is 100-continue" })

export class Dispatcher {
  readonly #shared: Shared
  /** For callers without a valid credential. */
  readonly #anonymous: Shared
  readonly #servings = new WeakMap<Caller, Serving>()
  /** Serves the rows that Effect's router decodes. */
  readonly #decode: Serve

  constructor(shared: Shared, decode: Serve) {
    this.#shared = shared
    this.#anonymous = { ...shared, view: new NodeView(() => null) }
    this.#decode = decode
  }

  readonly handle: Handler = (request, response, expectsContinue) => {
    noteResponse(request.socket, response)
    unwrapMethod(request)
    // Without a listener, the error of a response would end the process. If the client resets the connection, there is
    // also a `close` event, which the exchange uses.
    response.on("error", ignore)
    this.#admit(request, response, expectsContinue, false)
  }

  /** Counts the request against its credential, and continues in that credential's time. */
  #admit(request: IncomingMessage, response: ServerResponse, expectsContinue: boolean, hasCaughtUp: boolean): void {
    const { connections, gate } = this.#shared
    const identified = gate.identify(request.socket, findSecret(request.headers.authorization))
    const isKnown = identified instanceof Caller
    if (!connections.claim(request.socket, isKnown ? identified.account : null)) return
    const target = splitTarget(request.url ?? "")
    const resource = Result.isSuccess(target) ? resourceOf(target.success) : undefined
    const route = resource?.routes.get(request.method ?? "") ?? noRoute
    const shared = isKnown ? this.#findServing(identified) : this.#anonymous
    const exchange = new Exchange(shared, request, response, route, expectsContinue)
    if (!admitPipelined(exchange.ticket, response)) return exchange.abort()
    const arrival = { identified, target, resource, expectsContinue, hasCaughtUp }
    const step = () =>
      request.socket.destroyed ? exchange.abort() : exchange.guard(() => this.#check(exchange, arrival))
    const { slices } = exchange.ticket.account
    // A pipelined request stays behind the earlier ones of its connection.
    const isUrgent = (route.hasReserve || resource?.isProbe === true) && response.socket !== null
    // A chunked body cannot wait: Node would keep each chunk, even of one byte, as an object.
    if (request.headers["transfer-encoding"] === undefined) slices[isUrgent ? "runSoon" : "run"](step)
    else if (slices.isOverdrawn) exchange.refuse(exchange.ticket.account.refusal(route.calls))
    else slices.runNow(step)
  }

  #findServing(caller: Caller): Serving {
    let serving = this.#servings.get(caller)
    if (serving === undefined) {
      serving = { ...this.#shared, caller, backend: caller.backend, kv: caller.backend.kv }
      this.#servings.set(caller, serving)
    }
    return serving
  }

  /** Checks the form of the request, and the caller's share and rights. */
  #check(exchange: Exchange, arrival: Arrival): void {
    const { browserGuard, gate, state } = this.#shared
    const { request, route, ticket } = exchange
    const { identified, resource } = arrival
    if (request.headers.expect !== undefined && !arrival.expectsContinue && request.httpVersion === "1.1") {
      return exchange.fail(unknownExpectation, 417, "Connection: close\r\n")
    }
    if (Result.isFailure(arrival.target)) return exchange.refuse(arrival.target.failure)
    const target = arrival.target.success
    const isProbe = resource?.isProbe === true
    const needed = isProbe ? "public" : route.rights
    const via = identified instanceof Caller ? identified.via : undefined
    const kind = isProbe ? "probe" : needed === "public" ? "page" : "call"
    const foreign = browserGuard.refusal(request, target.authority, kind, via)
    if (foreign !== undefined) return exchange.refuse(foreign)
    const transfer = refuseTransfer(request)
    if (transfer !== undefined) return exchange.refuse(transfer.error, transfer.status)
    if (state.draining && !isProbe) return exchange.refuse(new Shutdown())
    const query = parseQuery(target.query)
    if (Result.isFailure(query)) return exchange.refuse(query.failure)
    const busy = isProbe ? null : ticket.take(route.calls, 1, route.hasReserve)
    if (busy !== null) return exchange.refuse(busy)
    if (needed !== "public") {
      if (!arrival.hasCaughtUp && gate.isInDoubt(identified)) return this.#wait(exchange, arrival, query.success)
      const denial = identified instanceof Caller ? identified.ended() ?? identified.refusal(needed) : identified
      if (denial !== null) return exchange.refuse(denial)
    }
    if (resource === undefined) return exchange.refuse(refuseDeclared(request, defaultBodyBytes) ?? unknownPath)
    if (route === noRoute) return answerOtherMethod(exchange, resource)
    const unfit = refuseByRoute(route, request, target.path, query.success)
    if (unfit !== undefined) return exchange.refuse(unfit.error, unfit.status)
    const serve = route.lines !== undefined && wantsLines(request.headers.accept) ? route.lines : route.serve
    ;(serve ?? this.#decode)(exchange, target, query.success)
  }

  /** Admits the request anew once the tokens are recent. The wait cannot be cancelled, so it counts to its end. */
  #wait(exchange: Exchange, { expectsContinue }: Arrival, query: Query): void {
    const { request, response, route } = exchange
    // The node ends the wait in the middle of its turn.
    const later = (next: () => void) =>
      queueMicrotask(() => request.socket.destroyed ? exchange.abort() : exchange.guard(next))
    this.#shared.run(Effect.match(catchUp(this.#shared.gate, route, request, query), {
      onFailure: (error) => later(() => exchange.refuse(error)),
      onSuccess: () =>
        later(() => {
          exchange.operation = null
          exchange.abort()
          this.#admit(request, response, expectsContinue, true)
        })
    }))
  }
}

/** Answers `OPTIONS`, and refuses the methods that a resource does not have (RFC 9110 §15.5.6). */
const answerOtherMethod = (exchange: Exchange, resource: Resource): void => {
  const { request, shared, ticket } = exchange
  const methods = methodsOf(resource).join(", ")
  const allow = `Allow: ${methods}\r\n`
  if (request.method !== "OPTIONS") {
    const message = `${request.method} is not supported for this path; use ${methods}`
    return exchange.refuse(new NotFound({ message }), 405, allow)
  }
  dropBody(request, ticket.account.slices)
  exchange.send({ status: 204, headers: `${allow}${noCache}${shared.view.headers()}`, body: null })
}
