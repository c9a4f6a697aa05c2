/**
 * Lets a test skip the time of a sole node in its own process.
 *
 * Callers run on a `Clock` that skips. The node runs on one that does not, so that a skip is no pause for Raft and ends
 * no call in progress; it moves only its store's clock, by which keys and leases end. A process that keeps a lease
 * alive would have done so all through the skipped time. It says so here, because playing each keep-alive would take
 * too long.
 */
import { Clock, Context, Duration, Effect, type Scope } from "effect"
import type { LeaseId } from "./domain/Lease.ts"

export interface SkippingNode {
  /**
   * Moves the store's clock, keeps these leases alive, and ends all else that is due. `settle` runs the node's fibers
   * until all of them wait. Returns false if there is more to end later, after a checkpoint.
   */
  readonly skip: (ms: number, kept: ReadonlyArray<LeaseId>, settle: () => void) => boolean
  /** Keys end a little late. If one may have had its time, this is the skip that ends it, in milliseconds; else 0. */
  readonly findSlack: () => number
  /** With `readTestTime`: the time of that clock at which the next key or lease ends, or Infinity. */
  readonly findNextEnd: () => number
}

export interface KeptLease {
  readonly id: LeaseId
  /** Called with each skip, in milliseconds. */
  readonly onSkip?: (ms: number) => void
}

export interface Alarm {
  /** A time of the wall clock at which a skip must stop, or Infinity. */
  readonly dueAt: number
}

export interface TimeSkips {
  /** The clock that does not skip. */
  readonly steady: Clock.Clock
  readonly kept: Set<KeptLease>
  readonly alarms: Set<Alarm>
  /** The milliseconds of Effect's `TestClock`. If it is set, keys and leases end by this time alone, and exactly. */
  readonly readTestTime?: () => number
  /** The node sets this when it starts. */
  node: SkippingNode | null
}

export const TimeSkips = Context.Reference<TimeSkips | null>("@distkv/core/TimeSkips", { defaultValue: () => null })

/** The `TestClock`s that nodes follow now (`node/TestClockDriver.ts`). A Layer cannot add to its callers' context. */
export const skipsByClock: WeakMap<Clock.Clock, TimeSkips> = new WeakMap()

/** The longest sleep before the wall clock is read again. A `TestClock` ends sleeps by itself when it jumps. */
export const limitSleep = (clock: Clock.Clock, ms: number): number => skipsByClock.has(clock) ? Infinity : ms

/** The skips that concern the calling fiber. */
export const findTimeSkips: Effect.Effect<TimeSkips | null> = Effect.withFiber((fiber) =>
  Effect.succeed(fiber.getRef(TimeSkips) ?? skipsByClock.get(fiber.getRef(Clock.Clock)) ?? null)
)

/**
 * Ends when a `TestClock` has stood still for a real second, and never with another clock. Nobody adjusts the clock of
 * a test that is over, so a finalizer's deadline would never come.
 */
export const awaitStoppedTestClock: Effect.Effect<void> = Effect.flatMap(findTimeSkips, (skips) => {
  if (skips?.readTestTime === undefined) return Effect.never
  const { readTestTime, steady } = skips
  const before = readTestTime()
  return Effect.flatMap(
    steady.sleep(Duration.seconds(1)),
    () => readTestTime() === before ? Effect.void : awaitStoppedTestClock
  )
})

/** No skip ends this lease until the scope closes. */
export const keepThroughSkips = (skips: TimeSkips, lease: KeptLease): Effect.Effect<void, never, Scope.Scope> =>
  Effect.asVoid(Effect.acquireRelease(
    Effect.sync(() => skips.kept.add(lease)),
    (kept) => Effect.sync(() => kept.delete(lease))
  ))

/** Skips stop at the alarm's times while the effect runs. */
export const stopSkipsAt = <A, E, R>(alarm: Alarm, effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.acquireUseRelease(
    TimeSkips.useSync((skips) => skips?.alarms.add(alarm)),
    () => effect,
    (alarms) => Effect.sync(() => alarms?.delete(alarm))
  )
