/** What the `op.set` of a collection takes along: its indexes, which whoever commits it declares and waits for. */
import { Effect, Predicate } from "effect"
import type { ReadError } from "../../DistKvError.ts"
import { now } from "../now.ts"

export interface Precondition {
  /** Begins what is missing, and tells whether a write can be sent at once. */
  readonly isMet: Effect.Effect<boolean>
  readonly awaitMet: (timeoutMs: number) => Effect.Effect<void, ReadError>
}

/** A spread copies it, and no check or protocol sees it. Each entry point may have its own copy of this module. */
const field = Symbol.for("distkv.precondition")

export const addPrecondition = <Op extends object>(op: Op, precondition: Precondition | null): Op =>
  precondition === null ? op : { ...op, [field]: precondition }

/** The operations have not been checked yet. Undefined if none has a precondition. */
export const findPreconditions = (...branches: ReadonlyArray<unknown>): ReadonlySet<Precondition> | undefined => {
  let found: Set<Precondition> | undefined
  for (const ops of branches) {
    for (const op of Array.isArray(ops) ? ops : []) {
      if (Predicate.hasProperty(op, field)) (found ??= new Set()).add(op[field] as Precondition)
    }
  }
  return found
}

export const areMet = (all: Iterable<Precondition>): Effect.Effect<boolean> =>
  Effect.map(Effect.forEach(all, ({ isMet }) => isMet), (met) => !met.includes(false))

export const awaitPreconditions = Effect.fnUntraced(function*(
  all: Iterable<Precondition>,
  timeoutMs: number
): Effect.fn.Return<void, ReadError> {
  const deadline = (yield* now) + timeoutMs
  for (const { awaitMet } of all) yield* awaitMet(deadline - (yield* now))
})
