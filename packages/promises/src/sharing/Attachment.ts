/** The use of a node that another process runs. When that one ends, this process tries to take the directory over. */
import { findCallbacks, serviceOverChannels } from "@distkv/client/internal"
import { describeThrown } from "@distkv/core/internal/contract"
import type { Visit } from "@distkv/server/internal"
import { Deferred, Effect, Exit, Fiber, Latch, Schedule, type Scope } from "effect"
import type { Service } from "../calls/Service.ts"
import type { Build, Started } from "../starting/Start.ts"
import { checkTerms, type Directory, findNode } from "./Directory.ts"
import { decodeTerms, type Terms } from "./Terms.ts"

const firstPauseMs = 100
const mostPauseMs = 2000
/** A node that closes stops listening up to two seconds before its visits end. */
const redialing = { schedule: Schedule.spaced(25), times: 100 }

export class Attachment {
  /** The options with which this process would run the node. */
  terms: Terms
  readonly #directory: Directory
  readonly #given: Terms
  readonly #first: Visit
  /** Closed during a takeover. Calls wait for it instead of failing at a socket that is gone. */
  readonly #isThere = Latch.makeUnsafe(true)
  readonly #stopped = Deferred.makeUnsafe<void, Effect.Error<Service["stopped"]>>()
  /** The last failure of a takeover, and the number of them in a row. */
  #failure: string | null = null
  #failures = 0

  constructor(directory: Directory, given: Terms, first: Visit) {
    this.terms = decodeTerms(first.terms)
    this.#directory = directory
    this.#given = given
    this.#first = first
  }

  /** The service stays a client of the socket, also once this process runs the node. */
  readonly start: Effect.Effect<Started, never, Scope.Scope> = Effect.gen({ self: this }, function*() {
    const { path, steps } = this.#directory
    const name = `the node in ${path}`
    yield* Effect.addFinalizer(() => Deferred.succeed(this.#stopped, undefined))
    const following = yield* Effect.forkScoped(Effect.andThen(this.#first.ended, Effect.forever(this.#follow())))
    // After a takeover, that fiber closes the node, which can fail.
    const ended = Effect.andThen(Fiber.interrupt(following), Fiber.await(following))
    yield* Effect.addFinalizer(() => Effect.flatMap(ended, (exit) => Exit.hasDies(exit) ? exit : Effect.void))
    const dial = Effect.tryPromise(() => steps.openChannel(path, name))
    const dialPatiently = Effect.retry(Effect.andThen(this.#isThere.await, dial), redialing)
    const open = (signal: AbortSignal) => Effect.runPromise(dialPatiently, { signal })
    const kv = yield* serviceOverChannels(name, open, Deferred.await(this.#stopped))
    const isEphemeral = this.terms.ephemeral === true
    const { http, redisUrl } = this.#first
    return { kv, direct: findCallbacks(kv) ?? null, url: http?.url ?? null, redisUrl, isEphemeral }
  })

  /** Finds the next node, and ends when that has gone. */
  #follow(): Effect.Effect<void> {
    const next = Effect.gen({ self: this }, function*() {
      this.#isThere.closeUnsafe()
      const found = yield* findNode(this.#directory, this.#run())
      if (this.#failure !== null) yield* Effect.logWarning(`the node in ${this.#directory.path} runs again`)
      this.#failure = null
      this.#failures = 0
      this.#isThere.openUnsafe()
      if ("visit" in found) return yield* Effect.andThen(this.#adopt(decodeTerms(found.visit.terms)), found.visit.ended)
      yield* Effect.logInfo(`this process has taken over the node in ${this.#directory.path}`)
      yield* Deferred.done(this.#stopped, yield* Effect.exit(found.started.kv.stopped))
      return yield* Effect.never
    })
    return Effect.scoped(next).pipe(
      Effect.catch(({ message }) => this.#pauseAfter(message)),
      Effect.catchDefect((defect) => this.#pauseAfter(describeThrown(defect)))
    )
  }

  /** If the system has chosen a port, the node tries to keep it, so that the handles' URLs stay true. */
  #run(): Build {
    const httpPort = this.#failures === 0 ? this.#first.http?.port : undefined
    return this.#directory.run(this.terms, httpPort, this.#first.redisUrl)
  }

  /** A newcomer may have started the node with other options. A handle that is open cannot be refused any more. */
  #adopt(running: Terms): Effect.Effect<void> {
    const contradiction = checkTerms(this.#directory, this.#given, running)
    if (contradiction !== undefined) return Effect.logWarning(contradiction.message)
    this.terms = running
    return Effect.void
  }

  #pauseAfter(message: string): Effect.Effect<void> {
    const isNew = message !== this.#failure
    this.#failure = message
    return Effect.andThen(
      isNew ? Effect.logError(`the node cannot be taken over, and this process keeps trying: ${message}`) : Effect.void,
      Effect.sleep(Math.min(mostPauseMs, firstPauseMs * 2 ** this.#failures++))
    )
  }
}
