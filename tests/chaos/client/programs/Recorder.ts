/** Runs the workers of a load, and records their calls. */
import { Cause, Effect, Exit, Option } from "effect"
import { monitorEventLoopDelay } from "node:perf_hooks"
import type { Counter, LoadRecord, LoadRequest, LoadSetup } from "./Record.ts"

export const setup: LoadSetup = JSON.parse(process.argv[2] ?? "null")

/** All keys that the watch must see begin with this. */
export const prefix = `load${setup.number}/`

export const slowMs = 100

export const record: LoadRecord = {
  calls: 0,
  failed: [],
  slow: [],
  lateChanges: [],
  wrong: [],
  counters: [],
  written: [],
  watched: null,
  leftLeases: 0,
  stallMs: 0
}

/** The wall clock at the answer of each write, by revision. */
export const answeredAt = new Map<number, number>()

export const noteWrite = ({ revision }: { readonly revision: number }): void => {
  record.written.push(revision)
  answeredAt.set(revision, Date.now())
}

export const check = (holds: boolean, message: string): void => {
  if (!holds) record.wrong.push({ at: Date.now(), message })
}

export const makeCounter = (name: string): Counter => {
  const counter = { key: prefix + name, acknowledged: 0, unknown: 0, stored: null }
  record.counters.push(counter)
  return counter
}

/** Makes a call with its default deadline, and records its time and its failure. */
export const timeCall = <A, E, R>(name: string, call: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.suspend(() => {
    const at = Date.now()
    return Effect.onExit(call, (exit) =>
      Effect.sync(() => {
        const timed = { name, at, ms: Date.now() - at }
        record.calls++
        if (Exit.isFailure(exit)) record.failed.push({ ...timed, error: String(Cause.squash(exit.cause)) })
        else if (timed.ms > slowMs) record.slow.push(timed)
      }))
  })

/** Makes a write that raises the counter. */
export const countWrite = <A extends { readonly revision: number }, E extends { readonly applied?: string | null }>(
  name: string,
  counter: Counter,
  write: Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  Effect.onExit(timeCall(name, write), (exit) =>
    Effect.sync(() => {
      if (Exit.isSuccess(exit)) {
        counter.acknowledged++
        noteWrite(exit.value)
      } else if (Option.getOrUndefined(Cause.findErrorOption(exit.cause))?.applied !== "no") counter.unknown++
    }))

let isFinishing = false

/** Repeats a step until the load finishes. The step's calls have recorded their failures, so these are dropped. */
export const repeatStep = Effect.fnUntraced(function*(
  pauseMs: number,
  step: (turn: number) => Effect.Effect<unknown, unknown>
) {
  for (let turn = 1; !isFinishing; turn++) {
    yield* Effect.ignore(step(turn))
    yield* Effect.sleep(pauseMs)
  }
})

/** Runs a load, which ends some time after the request to finish, and sends its record. */
export const runLoad = async (
  load: Effect.Effect<void, unknown>,
  newcomer: Effect.Effect<unknown, unknown>
): Promise<void> => {
  const delays = monitorEventLoopDelay({ resolution: 20 })
  const newcomers: Array<Promise<void>> = []
  process.on("disconnect", () => process.exit())
  process.on("message", (request: LoadRequest) => {
    if (request === "finish") isFinishing = true
    else newcomers.push(Effect.runPromise(Effect.ignore(newcomer)))
  })
  delays.enable()
  await Effect.runPromise(load)
  await Promise.all(newcomers)
  record.stallMs = Math.round(delays.max / 1e6)
  process.send?.(record)
}

/** Tells the scenario that faults may begin. */
export const announceStart: Effect.Effect<void> = Effect.sync(() => process.send?.("started"))
