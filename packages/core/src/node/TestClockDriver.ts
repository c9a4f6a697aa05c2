/**
 * Lets nodes in memory follow Effect's `TestClock`.
 *
 * Raft runs in real time, so that no call waits for an adjustment, and a month takes no heartbeats. Keys and leases end
 * by the `TestClock` alone. That clock tells nobody when it moves, and does not wait for calls in progress. So this
 * wraps its `adjust` and `setTime`: they stop at each sleep and each expiry, and let the store's users react there.
 */
import { Clock, Context, Duration, Effect, Layer, Predicate, Scheduler, type Scope, Semaphore, Struct } from "effect"
import type { TestClock } from "effect/testing/TestClock"
import { monotonicMs } from "../domain/Milliseconds.ts"
import { SettlingScheduler } from "../SettlingScheduler.ts"
import { type KeptLease, type SkippingNode, skipsByClock, TimeSkips } from "../TimeSkips.ts"

/** Callers are at rest after so many turns of the event loop without a call. Some never rest, hence the limit. */
const turns = { quiet: 10, most: 10_000 }
/** The wait for a checkpoint, if so many keys end that they need one. */
const checkpointPause = Duration.millis(10)

class TestClockDriver {
  private readonly clock: TestClock
  private readonly original: Pick<TestClock, "adjust" | "setTime" | "sleep">
  private readonly shared: TimeSkips
  private readonly members = new Set<TimeSkips>()
  /** Before Effect 4.2, the clock does not list its sleeps. */
  private readonly sleeps = new Set<{ readonly dueAt: number }>()
  private readonly settling = new SettlingScheduler()
  private readonly moving = Semaphore.makeUnsafe(1)

  constructor(clock: TestClock, steady: Clock.Clock) {
    this.clock = clock
    this.original = Struct.pick(clock, ["adjust", "setTime", "sleep"])
    this.shared = { steady, kept: new Set(), alarms: new Set(), readTestTime: this.now, node: null }
  }

  /** Returns the context of one more node. After the last one has closed, the clock is as it was. */
  addNode(): Effect.Effect<Context.Context<never>, never, Scope.Scope> {
    const { clock, members, original, settling, shared } = this
    const own: TimeSkips = { ...shared }
    const add = (): Context.Context<never> => {
      members.add(own)
      skipsByClock.set(clock, shared)
      clock.adjust = (duration) => this.moveTo((from) => from + Duration.toMillis(Duration.fromInputUnsafe(duration)))
      clock.setTime = (timestamp) => this.moveTo(() => timestamp)
      clock.sleep = (duration) => this.sleep(duration)
      return Context.make(Clock.Clock, shared.steady).pipe(
        Context.add(Scheduler.Scheduler, settling.scheduler),
        Context.add(TimeSkips, own)
      )
    }
    const remove = (): void => {
      members.delete(own)
      if (members.size > 0) return
      skipsByClock.delete(clock)
      Object.assign(clock, original)
    }
    return Effect.acquireRelease(Effect.sync(add), () => Effect.sync(remove))
  }

  /** Waits until the nodes and their callers have nothing left to do. */
  readonly awaitRest: Effect.Effect<void> = Effect.gen({ self: this }, function*() {
    for (let turn = 0, quiet = 0; quiet < turns.quiet && turn < turns.most; turn++) {
      const before = this.settling.scheduledCount
      this.settling.settle()
      yield* Effect.yieldNow
      quiet = this.settling.scheduledCount === before ? quiet + 1 : 0
    }
  })

  private readonly now = (): number => Math.floor(monotonicMs(this.clock))

  private listNodes(): ReadonlyArray<SkippingNode> {
    return [...this.members].flatMap(({ node }) => node ?? [])
  }

  private sleep(duration: Duration.Duration): Effect.Effect<void> {
    return Effect.suspend(() => {
      const sleep = { dueAt: this.clock.currentTimeMillisUnsafe() + Duration.toMillis(duration) }
      this.sleeps.add(sleep)
      return Effect.ensuring(this.original.sleep(duration), Effect.sync(() => this.sleeps.delete(sleep)))
    })
  }

  private moveTo(findTarget: (from: number) => number): Effect.Effect<void> {
    const { clock, original, settling, shared } = this
    return this.moving.withPermit(Effect.gen({ self: this }, function*() {
      yield* this.awaitRest
      const target = findTarget(clock.currentTimeMillisUnsafe())
      const told = new Set<KeptLease>()
      do {
        const [from, before] = [clock.currentTimeMillisUnsafe(), settling.scheduledCount]
        const expiry = from + Math.max(1, Math.min(...this.listNodes().map((node) => node.findNextEnd())) - this.now())
        const to = [...this.sleeps].reduce(
          (first, { dueAt }) => dueAt > from ? Math.min(first, dueAt) : first,
          Math.min(target, expiry)
        )
        // A holder learns of the whole jump at once, so that it does not wake up for each renewal.
        for (const lease of shared.kept) {
          if (!told.has(lease)) lease.onSkip?.(Math.max(0, target - from))
          told.add(lease)
        }
        yield* original.setTime(to)
        if (to === expiry || to === target) yield* this.endWhatIsDue
        if (settling.scheduledCount !== before) yield* this.awaitRest
      } while (clock.currentTimeMillisUnsafe() < target)
    }))
  }

  private readonly endWhatIsDue: Effect.Effect<void> = Effect.suspend(() => {
    const kept = Array.from(this.shared.kept, ({ id }) => id)
    const unfinished = this.listNodes().filter((node) => !node.skip(0, kept, this.settling.settle))
    return unfinished.length === 0
      ? Effect.void
      : Effect.andThen(this.shared.steady.sleep(checkpointPause), this.endWhatIsDue)
  })
}

const drivers = new WeakMap<TestClock, TestClockDriver>()

/** It goes by the members, so that no program loads Effect's testing modules for it. */
const isTestClock = (clock: Clock.Clock): clock is TestClock =>
  ["adjust", "setTime", "withLive"].every((name) => Predicate.hasProperty(clock, name))

/** The same sole node, which follows the `TestClock` if it is built with one. It then leads when it is built. */
export const followingTestClock = <A, E>(node: Layer.Layer<A, E>): Layer.Layer<A, E> =>
  Layer.unwrap(Effect.gen(function*() {
    const clock = yield* Clock.Clock
    if (!isTestClock(clock)) return node
    const steady = yield* clock.withLive(Clock.Clock)
    const driver = drivers.get(clock) ?? new TestClockDriver(clock, steady)
    drivers.set(clock, driver)
    return node.pipe(Layer.provide(Layer.succeedContext(yield* driver.addNode())), Layer.tap(() => driver.awaitRest))
  }))
