/** Tells by a fiber reference which calls of the Effect API come from the function of a transaction. */
import { Context, Effect, Exit, Fiber, Latch, Predicate, Record, Stream } from "effect"
import type { InvalidRequest } from "../../DistKvError.ts"
import { identifyStore } from "../StoreIdentity.ts"
import { type AnyCall, type CallTable, type DescribeCall, wrapCalls } from "./Accesses.ts"
import { hasOpenRuns, type OuterCalls } from "./OuterCalls.ts"

export const CurrentRun: Context.Reference<OuterCalls | undefined> = Context.Reference("distkv/CurrentRun", {
  defaultValue: (): OuterCalls | undefined => undefined
})

export const findCurrentRun = (): OuterCalls | undefined =>
  hasOpenRuns() ? Fiber.getCurrent()?.getRef(CurrentRun) : undefined

/** The Effect, and the fibers that it starts, belong to no transaction. */
export const outsideOfRun = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.suspend(() => findCurrentRun() === undefined ? effect : Effect.provideService(effect, CurrentRun, undefined))

/** The same for each member of an adapter that is an Effect, or returns one. */
export const withCallsOutside = <Calls extends object>(calls: Calls): Calls => {
  const move = (made: unknown): unknown => Effect.isEffect(made) ? outsideOfRun(made) : made
  const members = Record.map(
    calls as Record<string, unknown>,
    (member) => Predicate.isFunction(member) ? (...args: ReadonlyArray<unknown>) => move(member(...args)) : move(member)
  )
  return { ...calls, ...members }
}

/** If the function of a transaction returns while this call runs in another fiber, its commit waits. */
export const keepingRunOpen = <A, E, R>(call: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.suspend(() => {
    const run = findCurrentRun()
    if (run === undefined) return call
    const answered = Latch.makeUnsafe()
    run.openReads.add(answered)
    return Effect.onExit(call, () => {
      run.openReads.delete(answered)
      return answered.open
    })
  })

/** Within a transaction, it refuses a write and notes a read. The calls that a read is made of are not noted again. */
export const checkWhenRun = <A, E, R>(
  store: object,
  describe: DescribeCall,
  argument: unknown,
  call: Effect.Effect<A, E, R>
): Effect.Effect<A, E | InvalidRequest, R> =>
  Effect.suspend((): Effect.Effect<A, E | InvalidRequest, R> => {
    const run = findCurrentRun()?.findOpen(store)
    return run === undefined ? call : run.check(describe, argument) ?? outsideOfRun(call)
  })

export const withSlipChecks = <Calls extends object>(kv: object, calls: Calls, table: CallTable): Calls => {
  const store = identifyStore(kv)
  const check = (made: unknown, describe: DescribeCall, argument?: unknown): unknown => {
    if (Exit.isExit(made)) return made
    if (Effect.isEffect(made)) return checkWhenRun(store, describe, argument, made)
    if (Stream.isStream(made)) return Stream.onStart(made, checkWhenRun(store, describe, argument, Effect.void))
    const call: AnyCall = (first, second, third) => check((made as AnyCall)(first, second, third), describe, first)
    return call
  }
  return wrapCalls(calls, table, (call, describe) => check(call, describe) as AnyCall)
}
