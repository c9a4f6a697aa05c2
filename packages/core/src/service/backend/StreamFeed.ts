/** A watch feed over the `watch` stream of any service. A fiber reads the stream, one batch for each `ask`. */
import { Cause, Effect, Exit, type Fiber, Latch, Option, Stream } from "effect"
import type { WatchFeed } from "../../DirectCalls.ts"
import type { WatchMessage } from "../../DistKv.ts"
import { type Compacted, DeadlineExceeded, type ReadError, Shutdown } from "../../DistKvError.ts"

type WatchError = Compacted | ReadError

export class StreamFeed implements WatchFeed {
  /** The stream has its own `Progress` messages. */
  readonly progressMs = null
  private readonly watch: () => Stream.Stream<WatchMessage, WatchError>
  private readonly timeoutMs: number | undefined
  private readonly readRevision: () => Effect.Effect<number, unknown>
  private readonly wanted = Latch.makeUnsafe(false)
  private reader: Fiber.Fiber<void, WatchError> | null = null
  private batch: ReadonlyArray<WatchMessage> = []
  private ending: Cause.Cause<WatchError> | null = null
  private notify: (() => void) | null = null
  /** The revision of the last message that was taken after `Started`. */
  private revision: number | null = null
  private isClosed = false

  /** `timeoutMs` limits the time until the first message. `readRevision` is a linearizable read. */
  constructor(watch: StreamFeed["watch"], timeoutMs: number | undefined, readRevision: StreamFeed["readRevision"]) {
    this.watch = watch
    this.readRevision = readRevision
    this.timeoutMs = timeoutMs
  }

  begin(): Stream.Stream<WatchMessage, WatchError> {
    const news = Effect.callback<void>((resume) => {
      this.ask(() => resume(Effect.void))
      return Effect.sync(() => this.withdraw())
    })
    const first = this.timeoutMs === undefined ? news : Effect.timeoutOrElse(news, {
      duration: this.timeoutMs,
      orElse: () => Effect.fail(new DeadlineExceeded({ message: "the watch did not begin within the deadline" }))
    })
    return Stream.paginate<Effect.Effect<void, WatchError>, WatchMessage, WatchError>(
      Effect.andThen(this.startReader(), first),
      (wait) =>
        Effect.flatMap(wait, () => {
          if (this.batch.length === 0) return Effect.failCause(this.ending!)
          const end = this.batch.findIndex(({ _tag }) => _tag === "Started") + 1
          const messages = end === 0 ? this.batch : this.batch.slice(0, end)
          this.batch = this.batch.slice(messages.length)
          return Effect.succeed([messages, end === 0 ? Option.some(news) : Option.none<typeof news>()] as const)
        })
    )
  }

  ask(notify: () => void): void {
    if (this.isClosed) return
    if (this.batch.length > 0 || this.ending !== null) return notify()
    this.notify = notify
    this.wanted.openUnsafe()
  }

  withdraw(): void {
    this.notify = null
  }

  /** Throws if the stream has died. */
  take(): ReturnType<WatchFeed["take"]> {
    const [first, ...others] = this.batch
    this.revision = this.batch.at(-1)?.revision ?? this.revision
    this.batch = []
    if (first !== undefined) return [first, ...others]
    return Option.getOrThrowWith(Cause.findErrorOption(this.ending!), () => Cause.squash(this.ending!))
  }

  progress(): null {
    return null
  }

  reached(): number | null {
    return this.revision
  }

  /** A service has no such call, so the answer is the next regular `Progress` of the stream. */
  demand(): void {}

  catchUp(): Effect.Effect<number> {
    return Effect.orElseSucceed(Effect.suspend(this.readRevision), () => this.revision ?? 0)
  }

  close(): void {
    this.isClosed = true
    this.notify = null
    this.reader?.interruptUnsafe()
  }

  /** The reader outlives the fiber that begins the watch. It ends with `close`. */
  private startReader(): Effect.Effect<void> {
    const read = Stream.runForEachArray(Stream.suspend(this.watch), (messages) =>
      Effect.suspend(() => {
        this.batch = messages
        this.wanted.closeUnsafe()
        this.wake()
        // A stream that never waits must not block the event loop.
        return Effect.andThen(Effect.yieldNow, this.wanted.await)
      }))
    return Effect.uninterruptible(Effect.map(Effect.forkDetach(Effect.interruptible(read)), (reader) => {
      this.reader = reader
      if (this.isClosed) reader.interruptUnsafe()
      reader.addObserver((exit) => {
        // A watch has no regular end, so its consumer must continue elsewhere.
        const hasFailed = Exit.isFailure(exit) && !Cause.hasInterruptsOnly(exit.cause)
        this.ending = hasFailed ? exit.cause : Cause.fail(new Shutdown())
        this.wake()
      })
    }))
  }

  private wake(): void {
    const { notify } = this
    this.notify = null
    notify?.()
  }
}
