/** Collects the outcomes of a call's commits, so that its error speaks for all of them. */
import { Effect, Exit, Option } from "effect"
import type { DistKv } from "../DistKv.ts"
import type { Applied } from "../DistKvError.ts"
import { type CommitOutcome, withCombinedOutcome } from "../domain/calls/CommitOutcomes.ts"
import type { Txn, TxnResult } from "../Txn.ts"
import { replaceCalls } from "./Store.ts"

/** Marks a write as one of the call's commits. `isStored` tells from its result whether it has changed anything. */
export type NoteCommit = <A, E extends { readonly applied: Applied }>(
  write: Effect.Effect<A, E>,
  isStored: (result: A) => boolean
) => Effect.Effect<A, E>

/** A write that was interrupted may still take effect. */
const readFailure = (exit: Exit.Exit<unknown, { readonly applied: Applied }>): Applied =>
  Option.match(Exit.findErrorOption(exit), { onNone: () => "unknown", onSome: ({ applied }) => applied })

export const notingCommits = <A, E, R>(call: (note: NoteCommit) => Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.suspend(() => {
    const outcomes = new Set<CommitOutcome>()
    const note: NoteCommit = (write, isStored) =>
      Effect.onExit(write, (exit) => {
        outcomes.add(Exit.isFailure(exit) ? readFailure(exit) : isStored(exit.value) ? "stored" : "no")
        return Effect.void
      })
    return Effect.mapError(call(note), (error) => withCombinedOutcome(error, outcomes))
  })

const hasChangedKeys = (txn: Txn, { responses, succeeded }: TxnResult): boolean =>
  (succeeded ? txn.then : txn.else)?.some((op) => "set" in op) === true ||
  responses.some((response) => response !== null && "deleted" in response && Number(response.deleted) > 0)

/** For a call that writes only with `txn` and `deleteRange` of the service that it is given. */
export const withSeveralCommits = <A, E, R>(
  kv: DistKv["Service"],
  call: (kv: DistKv["Service"]) => Effect.Effect<A, E, R>
): Effect.Effect<A, E, R> =>
  notingCommits((note) =>
    call(replaceCalls(kv, {
      txn: (txn, options) => note(kv.txn(txn, options), (result) => hasChangedKeys(txn, result as TxnResult)),
      deleteRange: (options) => note(kv.deleteRange(options), ({ deleted }) => deleted > 0)
    }))
  )

/** Like `Effect.forEach`, but after a failure the writes that have begun finish, so that their outcomes are known. */
export const forEachCommit = <Item, A, E>(
  items: ReadonlyArray<Item>,
  write: (item: Item) => Effect.Effect<A, E>,
  concurrency: number | "unbounded"
): Effect.Effect<Array<A>, E> =>
  Effect.suspend(() => {
    let failure: Exit.Exit<A, E> | undefined
    const attempt = (item: Item): Effect.Effect<Exit.Exit<A, E>> =>
      failure !== undefined ? Effect.succeed(failure) : Effect.map(Effect.exit(write(item)), (exit) => {
        if (Exit.isFailure(exit)) failure ??= exit
        return exit
      })
    return Effect.flatMap(Effect.forEach(items, attempt, { concurrency }), (exits) => Effect.all(exits))
  })
