/**
 * What keeps the process alive. Normally, the timers and sockets of an open store do. During `awaitIdleProcess`, only
 * work that somebody waits for does, such as a call in progress.
 */
import { maxTimerMs, referenceHandles } from "@distkv/core/internal/contract"
import { Clock, Context, Duration, Effect } from "effect"

const sleeps = new Set<NodeJS.Timeout>()
let work = 0
/** Exists during `awaitIdleProcess`, and is referenced while there is work. */
let workTimer: NodeJS.Timeout | null = null

export const beginWork = (): void => void (++work === 1 && workTimer?.ref())

export const endWork = (): void => void (--work === 0 && workTimer?.unref())

/** Counts the promise as work until it settles. The caller must still handle its rejection. */
export const keepAlive = <A>(promise: Promise<A>): Promise<A> => {
  beginWork()
  void promise.then(endWork, endWork)
  return promise
}

/** Its result forgets the work that has begun since. The calls of a simulated node that has crashed never end. */
export const isolateWork = (): () => void => {
  const before = work
  return () => {
    work = before
    if (work === 0) workTimer?.unref()
  }
}

/** Calls `onIdle` when neither work nor the application keeps the process alive. Its result undoes it. */
export const awaitIdleProcess = (onIdle: () => void): () => void => {
  const timer = workTimer = setInterval(() => undefined, maxTimerMs)
  if (work === 0) timer.unref()
  for (const sleep of sleeps) sleep.unref()
  referenceHandles(false)
  process.on("beforeExit", onIdle)
  return () => {
    process.off("beforeExit", onIdle)
    referenceHandles(true)
    for (const sleep of sleeps) sleep.ref()
    clearInterval(timer)
    workTimer = null
  }
}

const sleepFor = (ms: number): Effect.Effect<void> =>
  Effect.callback((resume) => {
    const timer = setTimeout(() => {
      sleeps.delete(timer)
      resume(ms > maxTimerMs ? sleepFor(ms - maxTimerMs) : Effect.void)
    }, Math.min(ms, maxTimerMs))
    sleeps.add(timer)
    if (workTimer !== null) timer.unref()
    return Effect.sync(() => {
      sleeps.delete(timer)
      clearTimeout(timer)
    })
  })

const system = Context.get(Context.empty(), Clock.Clock)

/** The clock of all stores. It is the system's, with timers that `awaitIdleProcess` can reach. */
export const storeClock: Clock.Clock = Object.assign(Object.create(system) as Clock.Clock, {
  sleep: (duration: Duration.Duration): Effect.Effect<void> => {
    const ms = Duration.toMillis(duration)
    return ms > 0 && Number.isFinite(ms) ? sleepFor(ms) : system.sleep(duration)
  }
})
