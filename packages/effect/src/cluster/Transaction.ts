/** A transaction collects writes in the fiber's context, and commits them as one txn when its effect succeeds. */
import type { Guard, Op, Txn } from "@distkv/core"
import { Context, Effect } from "effect"
import type { PersistenceError } from "effect/cluster/ClusterError"
import type { Batch } from "./Commit.ts"
import { ClusterRefused, markRetryable } from "./Failures.ts"
import type { Records } from "./Records.ts"
import type { Step } from "./RequestState.ts"

export interface Transaction {
  readonly records: Records
  readonly outer: Transaction | null
  readonly steps: Array<Step>
  readonly guards: Array<Guard>
  readonly ops: Array<Op>
  /** The ids of the collected requests, by the key that makes each unique. */
  readonly requests: Map<string, string>
  /** A forked fiber may keep the context after the transaction has ended. */
  isOpen: boolean
}

const Current = Context.Reference<Transaction | null>("@distkv/effect/Transaction", { defaultValue: () => null })

const innermostOpen = (transaction: Transaction | null): Transaction | null =>
  transaction === null || transaction.isOpen ? transaction : innermostOpen(transaction.outer)

/** Calls `use` with the open transaction of this storage, or with null. */
export const useTransaction = <A, E, R>(
  records: Records,
  use: (transaction: Transaction | null) => Effect.Effect<A, E, R>
): Effect.Effect<A, E, R> => Current.use((current) => use(current?.records === records ? innermostOpen(current) : null))

export const collectedId = (transaction: Transaction | null, key: string): string | undefined =>
  transaction === null ? undefined : transaction.requests.get(key) ?? collectedId(transaction.outer, key)

/** A nested transaction passes its writes to the outer one. Effect requires a failed commit to be a defect. */
export const withTransaction =
  (records: Records, commit: (batch: Batch) => Effect.Effect<unknown, PersistenceError>) =>
  <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
    useTransaction(records, (outer) => {
      const own: Transaction = { records, outer, steps: [], guards: [], ops: [], requests: new Map(), isOpen: true }
      return Effect.provideService(effect, Current, own).pipe(
        Effect.ensuring(Effect.sync(() => own.isOpen = false)),
        Effect.tap(() => {
          const target = innermostOpen(outer)
          if (target === null) return Effect.orDie(Effect.mapError(commit(own), markRetryable))
          for (const step of own.steps) target.steps.push(step)
          for (const guard of own.guards) target.guards.push(guard)
          for (const op of own.ops) target.ops.push(op)
          for (const [key, id] of own.requests) target.requests.set(key, id)
          return Effect.void
        })
      )
    })

/**
 * Adds guards and operations to the txn that saves the handler's reply, so that both are stored together, exactly once.
 * The RPC or activity needs the annotation `ClusterSchema.WithTransaction`.
 *
 * Reads do not see the operations before the handler has ended. If the handler fails, nothing is written. If a guard
 * does not hold, nothing is written either, and Effect runs the handler again.
 */
export const addToTransaction = (txn: Pick<Txn, "if" | "then">): Effect.Effect<void> =>
  Current.use((current) => {
    const transaction = innermostOpen(current)
    if (transaction === null) {
      const message = "addToTransaction needs an open transaction: annotate the RPC or activity with " +
        "ClusterSchema.WithTransaction, and call it before the handler ends"
      return Effect.die(new ClusterRefused({ reason: "NoTransaction", message }))
    }
    for (const guard of txn.if ?? []) transaction.guards.push(guard)
    for (const op of txn.then ?? []) transaction.ops.push(op)
    return Effect.void
  })
