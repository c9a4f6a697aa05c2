/**
 * This process's one use of a shared directory: the node itself, or an attachment to it. All handles of the process
 * share it, so a further one costs no socket or thread. It begins with the first of them, and ends with the last.
 */
import { Context, Effect, Exit, Fiber, Logger, LogLevel, References, Scope } from "effect"
import type { Failure } from "../running/Failures.ts"
import type { Started } from "../starting/Start.ts"
import { Attachment } from "./Attachment.ts"
import { Campaigns } from "./Campaigns.ts"
import { checkTerms, type Directory, findNode } from "./Directory.ts"
import type { Terms } from "./Terms.ts"

interface User {
  readonly loggers: ReadonlySet<Logger.Logger<unknown, unknown>>
  readonly minimum: LogLevel.LogLevel
}

const seats = new Map<string, Seat>()

export class Seat {
  readonly campaigns = new Campaigns()
  /** True while this process starts the node, and so waits for no other. */
  isStartingNode = false
  readonly #directory: Directory
  readonly #scope = Scope.makeUnsafe()
  readonly #users = new Set<User>()
  readonly #starting: Fiber.Fiber<Started, Failure>
  /** The oldest handle that is open gets the log. */
  #reader: User
  #running: { readonly terms: Terms }

  private constructor(directory: Directory, terms: Terms, first: User, context: Context.Context<never>) {
    this.#directory = directory
    this.#reader = first
    this.#running = { terms }
    const logger = Logger.make((options) => {
      const { loggers, minimum } = this.#reader
      if (LogLevel.isGreaterThanOrEqualTo(options.logLevel, minimum)) loggers.forEach((one) => one.log(options))
    })
    const fork = Effect.runForkWith(Context.add(context, Logger.CurrentLoggers, new Set([logger])))
    this.#starting = fork(Scope.provide(this.#start(terms), this.#scope))
  }

  /** Uses the seat of the directory with this `id` until the scope closes. */
  static readonly take = Effect.fnUntraced(function*(
    id: string,
    directory: Directory,
    terms: Terms
  ): Effect.fn.Return<Seat, never, Scope.Scope> {
    const context = yield* Effect.context()
    const user: User = { loggers: yield* Logger.CurrentLoggers, minimum: yield* References.MinimumLogLevel }
    const enter = Effect.sync(() => {
      const seat = seats.get(id) ?? new Seat(directory, terms, user, context)
      seats.set(id, seat)
      seat.#users.add(user)
      return seat
    })
    return yield* Effect.acquireRelease(enter, (seat) => seat.#leave(id, user))
  })

  /** The directory as its first handle has named it. */
  get path(): string {
    return this.#directory.path
  }

  /** Waits for the node. Fails if it runs with options that contradict these. */
  join(given: Terms): Effect.Effect<Started, Failure> {
    return Effect.flatMap(Fiber.join(this.#starting), (started) => {
      const contradiction = checkTerms(this.#directory, given, this.#running.terms)
      return contradiction === undefined ? Effect.succeed(started) : Effect.fail(contradiction)
    })
  }

  #start(terms: Terms): Effect.Effect<Started, Failure, Scope.Scope> {
    const note = (isStarting: boolean) => Effect.sync(() => void (this.isStartingNode = isStarting))
    const run = Effect.andThen(note(true), Effect.onError(this.#directory.run(terms), () => note(false)))
    return Effect.flatMap(findNode(this.#directory, run), (found) => {
      if ("started" in found) return Effect.succeed(found.started)
      const attachment = this.#running = new Attachment(this.#directory, terms, found.visit)
      return attachment.start
    })
  }

  /** A handle that comes while the seat closes gets a new one, which waits like another process. */
  #leave(id: string, user: User): Effect.Effect<void> {
    this.#users.delete(user)
    const [oldest] = this.#users
    this.#reader = oldest ?? user
    if (oldest !== undefined) return Effect.void
    seats.delete(id)
    return Effect.andThen(Fiber.interrupt(this.#starting), Scope.close(this.#scope, Exit.void))
  }
}
