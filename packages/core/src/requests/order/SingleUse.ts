/**
 * The `ops` of a job have the job's id in their keys, so a second commit would replace the job instead of adding one.
 * They carry a mark, by which whoever commits them refuses that.
 */
import { Effect, Exit } from "effect"
import type { InvalidRequest } from "../../DistKvError.ts"
import { invalid } from "../Checks.ts"

export interface SingleUse {
  /** Null while no commit has the operations. Otherwise what a repetition of that commit has in common with it. */
  takenBy: string | symbol | null
}

/** A spread copies it, and no check or protocol sees it. Each entry point may have its own copy of this module. */
const field = Symbol.for("distkv.singleUse")

type Marked = { readonly [field]?: SingleUse } | null | undefined

export const usedTwice = (): InvalidRequest =>
  invalid("these ops have been used before, and can add only one job, so nothing was changed; call ops for each job")

export const markSingleUse = <Op extends object>(ops: ReadonlyArray<Op>): ReadonlyArray<Op> => {
  const use: SingleUse = { takenBy: null }
  return ops.map((op, index) => index === 0 ? { ...op, [field]: use } : op)
}

/** The operations have not been checked yet. */
export const findSingleUses = (ops: unknown): ReadonlyArray<SingleUse> =>
  Array.isArray(ops) && ops.some((op: Marked) => op?.[field]) ? ops.flatMap((op: Marked) => op?.[field] ?? []) : []

/** For operations whose marks have been taken, so that an inner layer does not take them again. */
export const withoutSingleUses = <Ops>(ops: Ops): Ops =>
  findSingleUses(ops).length === 0 ?
    ops :
    (ops as ReadonlyArray<Marked>).map((op) => op?.[field] === undefined ? op : { ...op, [field]: undefined }) as Ops

/** `commit` is the idempotency key or the like, with which a write may be repeated. */
export const takeSingleUses = (
  uses: ReadonlyArray<SingleUse>,
  commit: string | symbol = Symbol()
): InvalidRequest | undefined => {
  if (uses.some(({ takenBy }) => takenBy !== null && takenBy !== commit)) return usedTwice()
  for (const use of uses) use.takenBy = commit
  return undefined
}

/** Operations stay taken only if the answer says that they were executed. After an error, they may be sent again. */
export const commitOnce = <A extends { readonly succeeded: boolean }, E>(
  then: ReadonlyArray<SingleUse>,
  otherwise: ReadonlyArray<SingleUse>,
  send: Effect.Effect<A, E>,
  commit?: string
): Effect.Effect<A, E | InvalidRequest> =>
  Effect.suspend((): Effect.Effect<A, E | InvalidRequest> => {
    const uses = [...then, ...otherwise]
    const free = uses.filter(({ takenBy }) => takenBy === null)
    return takeSingleUses(uses, commit) ?? Effect.onExit(send, (exit) =>
      Effect.sync(() => {
        const executed = new Set(Exit.isFailure(exit) ? [] : exit.value.succeeded ? then : otherwise)
        for (const use of free) if (!executed.has(use)) use.takenBy = null
      }))
  })
