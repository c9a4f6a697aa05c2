/** The way to one node over HTTP. */
import type { EntriesOptions, WatchOptions, WatchRange } from "@distkv/core/internal/contract"
import { Cause, Duration, Effect, Exit, Result, type Scope, Stream } from "effect"
import type { Call } from "../calls/Call.ts"
import type { Attempt, Failure, Link, NodeListener, NodeRole, OpenRange, OpenWatch } from "../calls/Link.ts"
import { Unreachable } from "../calls/Unreachable.ts"
import { judge } from "../choice/Verdicts.ts"
import type { Endpoint } from "../connections/Endpoint.ts"
import { describeCause, explainLoss } from "../connections/Losses.ts"
import {
  type HttpCall,
  makePool,
  type OpenReply,
  type Pool,
  type Request,
  type SendOptions
} from "../connections/Pool.ts"
import { asPost } from "../contract/MethodOverride.ts"
import { traceHeaders } from "../Tracing.ts"
import { prepareCall } from "./CallOperations.ts"
import { getMany } from "./GetMany.ts"
import { awaitDeath, type Probing } from "./Liveness.ts"
import { type Asker, describeUnreadable, type Reply } from "./Operation.ts"
import { judgeRefusal } from "./Refusals.ts"
import { judgeReadiness, readRole } from "./Roles.ts"
import { loseStream, openRange, openWatch, type StreamedReply } from "./Streams.ts"

const probing: Probing = { every: Duration.seconds(5), patience: Duration.seconds(5), silence: Duration.seconds(60) }

/** After this time a probe is given up, so that the next one can use a new connection. */
const probeMs = 10_000

/**
 * One open request with more than the first size, or all with more than the second, may still be uploading. The
 * system's buffers hide their progress. A smaller request takes no longer than the TLS handshake for its copy.
 */
const smallRequestBytes = 4 * 1024
const smallUploadBytes = 16 * 1024

const decoder = new TextDecoder()

/** Behind a balancer, a kept connection would lead each later request to the same node that cannot serve it. */
const closeIfUnfit = (request: Request, refusal: Failure): void => {
  if (judge(refusal, false) === "passing") request.closeConnection?.()
}

/** An attempt without the parts that `request` does not read. */
type RawAttempt = Omit<Attempt, "idempotencyKey">

export class HttpLink implements Link {
  readonly #endpoint: Endpoint
  readonly #listener: NodeListener
  readonly #pool: Pool
  readonly #requests = new Set<Request>()
  #role: NodeRole | undefined
  #clusterId: string | undefined
  /** The length of the bodies of the open calls, and the number of those that are large or receive their reply. */
  #uploadBytes = 0
  #transfers = 0
  #isProbing = false
  #isClosed = false

  constructor(endpoint: Endpoint, listener: NodeListener) {
    this.#endpoint = endpoint
    this.#listener = listener
    this.#pool = makePool(endpoint)
  }

  get url(): string {
    return this.#endpoint.url
  }

  get isTransferring(): boolean {
    return this.#uploadBytes > smallUploadBytes || this.#transfers > 0
  }

  /** Does nothing while an earlier probe waits. */
  probe(): void {
    if (this.#isProbing || this.#isClosed) return
    this.#isProbing = true
    const request = this.#begin({ method: "GET", target: "/readyz" }, { isBackground: true })
    const timer = setTimeout(request.abort, probeMs)
    // A browser's timer is a number.
    if (typeof timer === "object") timer.unref()
    void this.#read(request).then((reply) => {
      clearTimeout(timer)
      this.#isProbing = false
      if (this.#isClosed) return
      if (reply instanceof Error) return this.#lose(reply)
      const serves = judgeReadiness(reply.status, decoder.decode(reply.body))
      if (serves === undefined) {
        const message = `${this.url} replied with status ${reply.status}, but not as a distkv node does`
        return this.#lose(new Unreachable({ message }))
      }
      // A node hides its role from a caller that it does not know.
      const role = readRole(reply.headers) ?? (this.#role === "leader" ? "leader" : "follower")
      this.#report(serves ? role : "leaderless", reply.headers.get("distkv-cluster") ?? this.#clusterId)
    })
  }

  send(call: Call, attempt: Attempt): void {
    if (call.name === "getMany") return this.#getMany(call, attempt)
    const operation = prepareCall(call, attempt.idempotencyKey)
    if (operation instanceof Error) return attempt.fail(operation)
    this.#exchange(operation.call, attempt, (reply) => {
      const result = operation.decode(reply)
      if (Result.isFailure(result)) attempt.lose(describeUnreadable(result.failure))
      else attempt.succeed(result.success)
    })
  }

  /** Sends any request. The attempt succeeds with the `Reply` if its status is 2xx. */
  request(call: (timeoutMs: number) => HttpCall, attempt: RawAttempt): void {
    this.#exchange(call, attempt, (reply) => attempt.succeed(reply))
  }

  watch(range: WatchRange, options: WatchOptions): Effect.Effect<OpenWatch, Failure, Scope.Scope> {
    return openWatch(this.url, this.#open, range, options)
  }

  entries(options: EntriesOptions): Effect.Effect<OpenRange, Failure, Scope.Scope> {
    return openRange(this.url, this.#open, options)
  }

  snapshot(timeoutMs: number): Effect.Effect<Stream.Stream<Uint8Array, Failure>, Failure, Scope.Scope> {
    return Effect.map(
      this.#open(`/v1/snapshot?timeout=${Math.ceil(timeoutMs)}ms`, "*/*"),
      ({ body, untilDead }) => Stream.interruptWhen(body, untilDead)
    )
  }

  close(): void {
    this.#isClosed = true
    for (const request of this.#requests) request.abort()
    this.#requests.clear()
    this.#pool.close()
  }

  #begin(call: HttpCall, options?: SendOptions): Request {
    // Node throws for a header or a target with invalid characters.
    const begun = this.#isClosed
      ? Result.fail(new Error("the client is closed"))
      : Result.try(() => this.#pool.send(call, options))
    if (Result.isFailure(begun)) return { reply: Promise.reject(begun.failure), abort: () => undefined }
    const request = begun.success
    this.#requests.add(request)
    return request
  }

  /** The whole reply, or the reason why there is none. */
  async #read(request: Request, uploadBytes = 0): Promise<Reply | Failure> {
    let isTransfer = uploadBytes > smallRequestBytes
    if (isTransfer) this.#transfers++
    this.#uploadBytes += uploadBytes
    try {
      const { headers, read, status } = await request.reply
      if (!isTransfer) this.#transfers++
      isTransfer = true
      return { status, headers, body: await read() }
    } catch (cause) {
      return explainLoss(this.#endpoint, this.#isClosed ? "the client is closed" : cause)
    } finally {
      this.#uploadBytes -= uploadBytes
      if (isTransfer) this.#transfers--
      this.#requests.delete(request)
    }
  }

  #exchange(make: (timeoutMs: number) => HttpCall, attempt: RawAttempt, succeed: (reply: Reply) => void): void {
    const { timeoutMs, traceparent } = attempt
    const made = make(Math.max(1, Math.ceil(timeoutMs)))
    const call = traceparent === undefined ? made : { ...made, headers: { ...made.headers, traceparent } }
    const sent = asPost(call)
    const request = this.#begin(sent, { onSend: () => void (attempt.isSent = true) })
    let isAbandoned = false
    attempt.abandon = () => {
      isAbandoned = true
      if (this.#requests.has(request)) request.abort()
    }
    void this.#read(request, sent.body?.length).then((reply) => {
      if (isAbandoned) return
      if (reply instanceof Error) {
        if (reply._tag === "Unreachable") attempt.lose(reply.message)
        this.#lose(reply)
        return reply._tag === "Unreachable" ? undefined : attempt.fail(reply)
      }
      if (reply.status >= 200 && reply.status < 300) {
        this.#hear(reply)
        return succeed(reply)
      }
      const refusal = judgeRefusal(this.url, reply.status, decoder.decode(reply.body), reply.headers)
      if (refusal instanceof Error) {
        closeIfUnfit(request, refusal)
        this.#hear(reply)
        return attempt.fail(refusal)
      }
      attempt.isSent = refusal.mayBeRead
      attempt.lose(refusal.detail)
    })
  }

  /** Takes several requests, unless a txn can serve it. */
  #getMany({ args: [keys], options }: Call<"getMany">, attempt: Attempt): void {
    const ask: Asker["ask"] = (_kind, timeout, call) =>
      Effect.callback((resume) => {
        const part: RawAttempt = {
          timeoutMs: timeout as number,
          traceparent: attempt.traceparent,
          isSent: false,
          abandon: null,
          succeed: (reply) => resume(Effect.succeed(reply as Reply)),
          fail: (error) => resume(Effect.fail(error)),
          lose: (message) => resume(Effect.fail(new Unreachable({ message })))
        }
        this.request(call, part)
        return Effect.sync(() => part.abandon?.())
      })
    attempt.isSent = true
    const fiber = Effect.runFork(Effect.result(getMany({ ask }, keys, { ...options, timeout: attempt.timeoutMs })))
    attempt.abandon = () => fiber.interruptUnsafe()
    fiber.addObserver((exit) => {
      if (Exit.isFailure(exit)) return Cause.hasInterruptsOnly(exit.cause) || attempt.lose(Cause.pretty(exit.cause))
      if (Result.isSuccess(exit.value)) return attempt.succeed(exit.value.success)
      const { failure } = exit.value
      return failure._tag === "Unreachable" ? attempt.lose(failure.message) : attempt.fail(failure)
    })
  }

  /** Begins a request that ends with the scope. */
  #openScoped(call: HttpCall): Effect.Effect<OpenReply & { readonly request: Request }, Failure, Scope.Scope> {
    return Effect.flatMap(
      Effect.acquireRelease(
        Effect.sync(() => this.#begin({ ...call, headers: { ...call.headers, ...traceHeaders() } })),
        (request) =>
          Effect.sync(() => {
            // The scope may close before anything has waited for the reply.
            request.reply.catch(() => undefined)
            if (this.#requests.delete(request)) request.abort()
          })
      ),
      (request) =>
        Effect.tryPromise({
          try: async () => ({ ...await request.reply, request }),
          catch: (cause) => explainLoss(this.#endpoint, cause)
        })
    )
  }

  readonly #open = (target: string, accept: string): Effect.Effect<StreamedReply, Failure, Scope.Scope> => {
    const lose = (cause: unknown) => loseStream(this.url, describeCause(cause))
    const check = Effect.scoped(Effect.flatMap(
      this.#openScoped({ method: "GET", target: "/livez" }),
      ({ read }) => Effect.tryPromise({ try: read, catch: lose })
    ))
    const untilDead = awaitDeath(this.url, check, probing)
    const opened = Effect.gen({ self: this }, function*() {
      const reply = yield* this.#openScoped({ method: "GET", target, headers: { accept } })
      if (reply.status !== 200) {
        const text = decoder.decode(yield* Effect.tryPromise({ try: reply.read, catch: lose }))
        const refusal = judgeRefusal(this.url, reply.status, text)
        if (!(refusal instanceof Error)) return yield* new Unreachable({ message: refusal.detail })
        closeIfUnfit(reply.request, refusal)
        this.#hear(reply)
        return yield* Effect.fail(refusal)
      }
      this.#hear(reply)
      // Ending the iterator would wait for its next piece. The scope aborts the request instead.
      const pieces = reply.body[Symbol.asyncIterator]()
      const body = Stream.fromAsyncIterable({ [Symbol.asyncIterator]: () => ({ next: () => pieces.next() }) }, lose)
      return {
        headers: reply.headers,
        body: Stream.tap(body, () => Effect.sync(() => this.#listener.heard())),
        untilDead
      }
    })
    return Effect.raceFirst(opened, untilDead)
  }

  /** Reports a role that has changed. The headers of a node that is closing still name its leader. */
  #hear({ headers, status }: Omit<Reply, "body">): void {
    const role = status < 500 ? readRole(headers) : undefined
    const clusterId = headers.get("distkv-cluster") ?? undefined
    if (status >= 500) this.#role = undefined
    if (role === undefined || (role === this.#role && clusterId === this.#clusterId)) this.#listener.heard()
    else this.#report(role, clusterId, true)
  }

  #report(role: NodeRole, clusterId: string | undefined, isAside = false): void {
    this.#role = role
    this.#clusterId = clusterId
    this.#listener.reported(role, clusterId, isAside)
  }

  #lose(failure: Failure): void {
    this.#role = this.#clusterId = undefined
    if (!this.#isClosed) this.#listener.lost(failure)
  }
}
