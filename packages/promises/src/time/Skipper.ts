/** `advanceTime`: moves the time of a node in memory and of its callers. */
import { readMillis, TimeSkips } from "@distkv/core/internal/contract"
import { Clock, Context, Duration, Effect, Scheduler } from "effect"
import type { MemoryDistKv } from "../api/MemoryDistKv.ts"
import { type Service, withoutOptions } from "../calls/Service.ts"
import { invalid, toError, unwrap } from "../running/Failures.ts"
import { storeClock } from "../running/KeepAlive.ts"
import type { Runner } from "../running/Runner.ts"
import { splitSignal } from "../running/Signals.ts"
import { Settling } from "./Settling.ts"
import { SkippingClock } from "./SkippingClock.ts"

/** The monotonic time keeps fractions of a millisecond for many such skips. */
const longest = { ms: 3650 * 86_400_000, text: "3650d" }

/**
 * Time moves in steps, so that things happen in order. They grow with the time that has passed: a month takes about
 * 130. What is due within one step happens together, as after a pause of the process.
 */
const chooseStep = (passedMs: number): number => Math.max(100, Math.floor(passedMs / 8))

/** After each step, callers react for this many turns of the event loop at most. They may never come to rest. */
const reactionTurns = 8

/** One call stops at this many instants of schedules. It passes the others like an outage. */
const maxStops = 10_000
/** The job of an instant gets more turns, because the next instant is skipped while it runs. */
const jobTurns = 1000

/** The wait for a checkpoint, if so many keys end that they need one. */
const checkpointPause = Duration.millis(10)

const readSkip = (duration: Parameters<typeof readMillis>[1]): number => {
  const ms = readMillis("the time to skip", duration)
  if (typeof ms !== "number") throw toError(ms)
  if (ms >= 0 && ms <= longest.ms) return ms
  throw toError(invalid(`advanceTime only moves forward: give a duration from 0 to "${longest.text}"`))
}

export class Skipper {
  /** For the node. */
  readonly steady: Clock.Clock = storeClock
  /** For all fibers of the store. */
  readonly context: Context.Context<never>
  /** For calls that have a deadline, such as `modify`: a skip must not end one that happens to be in progress. */
  readonly callClock: Clock.Clock
  private readonly clock = new SkippingClock(this.steady)
  private readonly settling = new Settling()
  private readonly skips: TimeSkips = { steady: this.steady, kept: new Set(), alarms: new Set(), node: null }

  constructor() {
    this.callClock = this.clock.withSteadyDeadlines()
    this.context = Context.make(Clock.Clock, this.clock).pipe(
      Context.add(Scheduler.Scheduler, this.settling.scheduler),
      Context.add(TimeSkips, this.skips)
    )
  }

  makeCall(kv: Service, runner: Runner): MemoryDistKv["advanceTime"] {
    const stopped = Effect.andThen(kv.stopped, Effect.never)
    const pause = Effect.raceFirst(stopped, this.steady.sleep(checkpointPause))
    return async (duration, options) => {
      const ms = readSkip(duration)
      const [signal, rest] = splitSignal(options)
      const task = runner.begin(signal)
      const move = async (step: number, turns: number): Promise<void> => {
        if (task.reason !== null) throw toError(task.reason)
        for (let isDone = this.step(step); !isDone; isDone = this.step(0)) unwrap(await task.run(pause))
        await this.letCallersReact(turns)
      }
      try {
        unwrap(await task.run(withoutOptions(Effect.void)(rest)))
        await runner.started
        await this.letCallersReact(reactionTurns)
        for (let passed = 0, step = 0, stops = 0; passed < ms; passed += step) {
          const toAlarm = stops < maxStops ? this.measureToAlarm() : Infinity
          step = Math.min(chooseStep(passed), ms - passed, toAlarm)
          if (step === toAlarm) stops++
          await move(step, step === toAlarm ? jobTurns : reactionTurns)
        }
        await move(this.skips.node!.findSlack(), reactionTurns)
      } finally {
        unwrap(await task.stop())
      }
    }
  }

  /** It is synchronous, and begins when all fibers wait, so no lease is on its way to a holder. */
  private step(ms: number): boolean {
    const { clock, settling: { settle }, skips: { kept, node } } = this
    settle()
    clock.skip(ms)
    for (const lease of kept) lease.onSkip?.(ms)
    const isDone = node!.skip(ms, Array.from(kept, ({ id }) => id), settle)
    clock.wakeDue(settle)
    return isDone
  }

  /** A sleep may end a little after its time on the wall clock, which counts whole milliseconds. */
  private measureToAlarm(): number {
    this.settling.settle()
    const dueAt = Math.min(...Array.from(this.skips.alarms, (alarm) => alarm.dueAt))
    return Math.max(0, dueAt - this.clock.currentTimeMillisUnsafe()) + 2
  }

  private async letCallersReact(turns: number): Promise<void> {
    for (let turn = 0; turn < turns; turn++) {
      await this.settling.nextTurn()
      if (!this.settling.settle()) return
    }
  }
}
