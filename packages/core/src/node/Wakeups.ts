/**
 * Lets the role fiber and the committer wake each other within one turn of the event loop. Effect's own scheduler takes
 * a turn for each wake-up, and each turn polls all sockets.
 *
 * Only queues use this dispatcher, so `Effect.yieldNow` still lets sockets and timers run.
 *
 * Invariant: one turn runs the tasks that were waiting, and those that these schedule. All others wait for the next.
 */
import { Effect, Scheduler } from "effect"

const roundsPerTurn = 2

export class Wakeups implements Scheduler.SchedulerDispatcher {
  /** The dispatcher of the node's own scheduler, which may be that of a simulation. */
  private readonly outer: Scheduler.SchedulerDispatcher
  private tasks: Array<() => void> = []
  private isScheduled = false

  constructor(outer: Scheduler.SchedulerDispatcher) {
    this.outer = outer
  }

  scheduleTask(task: () => void): void {
    this.tasks.push(task)
    if (this.isScheduled) return
    this.isScheduled = true
    this.outer.scheduleTask(this.runTurn, 0)
  }

  flush(): void {
    this.outer.flush()
  }

  /** The queues that `make` creates wake their takers through this dispatcher. */
  readonly dispatchQueues = <A, E, R>(make: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
    Effect.provideService(make, Scheduler.Scheduler, {
      executionMode: "async",
      shouldYield: () => false,
      makeDispatcher: () => this
    })

  private readonly runTurn = (): void => {
    for (let round = 0; round < roundsPerTurn && this.tasks.length > 0; round++) {
      const { tasks } = this
      this.tasks = []
      for (let i = 0; i < tasks.length; i++) tasks[i]!()
    }
    this.isScheduled = this.tasks.length > 0
    if (this.isScheduled) this.outer.scheduleTask(this.runTurn, 0)
  }
}

export const makeWakeups: Effect.Effect<Wakeups> = Effect.withFiber((fiber) =>
  Effect.succeed(new Wakeups(fiber.currentDispatcher))
)
