/**
 * Keeps a `TodoIndex` equal to the store at one revision, with a watch. The watch starts at the first use, and again at
 * the next use after it has failed.
 *
 * A read must find all that was saved before it, but a watch is silent about revisions that change other keys. If the
 * latest revision may be one of those, the feed writes a mark into the watched range, and waits for that.
 */
import type { ServiceError, WatchMessage } from "@distkv/core"
import { Cause, Context, Effect, Exit, Fiber, FiberSet, type Scope, Stream } from "effect"
import type { Records } from "../Records.ts"
import { TodoIndex } from "./TodoIndex.ts"

type FeedError = ServiceError | Cause.TimeoutError

export interface Feed {
  readonly records: Records
  readonly backlog: TodoIndex
  /** The revision that the backlog shows; negative while it is not loaded. */
  readonly revision: () => number
  /** Waits until the backlog is loaded, and has all changes that were committed before this call. */
  readonly catchUp: Effect.Effect<void, FeedError>
  /** Keeps the backlog current until the watch fails. */
  readonly follow: Effect.Effect<void, ServiceError>
}

/** The feed of a `MessageStorage`, so that `layerWakeUp` needs no second one. */
export const SharedFeed = Context.Reference<Feed | null>("@distkv/effect/SharedFeed", { defaultValue: () => null })

interface Waiter {
  readonly revision: number
  readonly resume: (result: Effect.Effect<void, ServiceError>) => void
}

const notLoaded = -1
const maxWaitMs = 30_000

const limitWait = Effect.timeoutOrElse({
  duration: maxWaitMs,
  orElse: () => Effect.fail(new Cause.TimeoutError(`the watch of the due messages was ${maxWaitMs} ms behind`))
})

/** Returns the revision that the backlog shows afterwards. */
const applyMessage = (backlog: TodoIndex, message: WatchMessage): number => {
  if (message._tag === "Present") {
    for (const entry of message.entries) backlog.put(entry)
    return notLoaded
  }
  if (message._tag === "Started") backlog.endLoad()
  if (message._tag === "Changes") {
    for (const event of message.events) {
      if (event._tag === "Put") backlog.put(event.entry)
      else backlog.delete(event.key)
    }
  }
  return message.revision
}

export const makeFeed = Effect.fnUntraced(function*(records: Records): Effect.fn.Return<Feed, never, Scope.Scope> {
  const { keys, kv } = records
  const fork = yield* FiberSet.makeRuntime()
  const backlog = new TodoIndex(keys.todos)
  const waiters = new Set<Waiter>()
  let revision = notLoaded
  let watching: Fiber.Fiber<void, ServiceError> | null = null

  const onMessages = (messages: ReadonlyArray<WatchMessage>) =>
    Effect.sync(() => {
      for (const message of messages) revision = applyMessage(backlog, message)
      for (const waiter of waiters) if (waiter.revision <= revision && waiters.delete(waiter)) waiter.resume(Exit.void)
    })

  const watch = (): Fiber.Fiber<void, ServiceError> => {
    if (watching !== null) return watching
    backlog.beginLoad()
    const changes = Stream.suspend(() => kv.watch(keys.watched, { initial: true }))
    const fiber = watching = fork(Effect.withTracerEnabled(Stream.runForEachArray(changes, onMessages), false))
    fiber.addObserver((exit) => {
      watching = null
      revision = notLoaded
      const failed = [...waiters]
      waiters.clear()
      for (const { resume } of failed) resume(Exit.isFailure(exit) ? exit : Effect.die("a watch has ended"))
    })
    return fiber
  }

  const reach = (wanted: number) =>
    Effect.callback<void, ServiceError>((resume) => {
      if (revision >= wanted) return resume(Exit.void)
      const waiter = { revision: wanted, resume }
      waiters.add(waiter)
      watch()
      return Effect.sync(() => void waiters.delete(waiter))
    })

  const waitFor = Effect.fnUntraced(function*(latest: number) {
    yield* reach(0)
    if (records.lastChange.revision >= latest) return yield* reach(latest)
    // The watch may be just about to deliver another process's change.
    yield* Effect.yieldNow
    if (revision < latest) yield* Effect.raceFirst(reach(latest), Effect.andThen(kv.set(keys.mark, ""), Effect.never))
  }, limitWait)

  return {
    records,
    backlog,
    revision: () => revision,
    catchUp: Effect.flatMap(
      records.get([keys.mark], "linearizable"),
      (latest) => revision >= latest.revision ? Effect.void : waitFor(latest.revision)
    ),
    follow: Effect.suspend(() => Fiber.join(watch()))
  }
})
