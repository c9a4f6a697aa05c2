/** Tells by a fiber reference which calls of the Effect API come from the function of a transaction. */
import { Context, Effect, Exit, Fiber, Latch, Stream } from "effect"
import { identifyStore } from "../StoreIdentity.ts"
import { type AnyCall, type CallTable, type DescribeCall, wrapCalls } from "./Accesses.ts"
import { hasOpenRuns, type OuterCalls } from "./OuterCalls.ts"
import { type CallSite, captureCallSite } from "./SlipWarnings.ts"

export const CurrentRun: Context.Reference<OuterCalls | undefined> = Context.Reference("distkv/CurrentRun", {
  defaultValue: (): OuterCalls | undefined => undefined
})

export const findCurrentRun = (): OuterCalls | undefined =>
  hasOpenRuns() ? Fiber.getCurrent()?.getRef(CurrentRun) : undefined

/** The caller's line is on the stack only while it makes an Effect. It is captured only within a transaction. */
export const captureWithinRun = (callee: (...args: never) => unknown): CallSite | undefined =>
  findCurrentRun() && captureCallSite(callee)

/** For the store's own calls and background work. The fiber that calls this must be the one that runs the Effect. */
export const outsideOfRun = <A, E, R>(make: () => Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  findCurrentRun() === undefined ? make() : Effect.provideService(Effect.suspend(make), CurrentRun, undefined)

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

/** Notes the call if it runs within a transaction. The calls that it is made of are not noted again. */
export const noteWhenRun = <A, E, R>(
  store: object,
  describe: DescribeCall,
  argument: unknown,
  site: CallSite | undefined,
  call: Effect.Effect<A, E, R>
): Effect.Effect<A, E, R> =>
  Effect.suspend(() => {
    const run = findCurrentRun()?.findOpen(store)
    return run === undefined ? call : Effect.andThen(run.note(describe, argument, site), outsideOfRun(() => call))
  })

/** A write is noted wherever its Effect was made. Reads are too cheap for that, and must be made within the run. */
export const withSlipChecks = <Calls extends object>(kv: object, calls: Calls, table: CallTable): Calls => {
  const store = identifyStore(kv)
  return wrapCalls(calls, table, (call, describe, kind) => {
    // A call without arguments, such as a queue's `pause`, is an Effect itself.
    if (Effect.isEffect(call)) return noteWhenRun(store, describe, undefined, undefined, call) as unknown as AnyCall
    const checked: AnyCall = (first, second, third) => {
      const made = call(first, second, third)
      const site = captureWithinRun(checked)
      if ((site === undefined && kind === "reads") || Exit.isExit(made)) return made
      if (Effect.isEffect(made)) return noteWhenRun(store, describe, first, site, made as Effect.Effect<unknown>)
      return Stream.onStart(made as Stream.Stream<unknown>, noteWhenRun(store, describe, first, site, Effect.void))
    }
    return checked
  })
}
