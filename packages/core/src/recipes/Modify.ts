/**
 * `DistKv.modify`, built on the service's own `get`, `set` and `delete`, so that nodes and remote clients share it.
 *
 * One fiber works on each key that has calls. It applies the waiting calls to the entry in memory, one after the other,
 * and writes the result with a guard on the entry that it started from. Calls that arrive during a write share the next
 * one. Processes that compete for a key take turns.
 */
import { type Clock, Effect } from "effect"
import type { CallOptions, DistKv, EntryChange, ModifyResult } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import type { Entry, Key } from "../domain/Entry.ts"
import { monotonicMs } from "../domain/Milliseconds.ts"
import { checkTimeout, keyOf } from "../requests/Checks.ts"
import { checkChanger } from "../requests/FunctionChecks.ts"
import { writeOptions } from "../requests/WriteChecks.ts"
import { ModifyCall, type ModifyError } from "./ModifyCall.ts"
import { ModifyQueue, type StoreCalls } from "./ModifyQueue.ts"
import { Tickets } from "./Tickets.ts"

/** The keys that have calls at present. */
export type QueuesByKey = Map<Key, ModifyQueue>

/** Makes `modify` for a service. `valueBytes` is the limit for values. */
export const modifyOver = (
  calls: StoreCalls,
  valueBytes: number,
  queues: QueuesByKey = new Map()
): DistKv["Service"]["modify"] => {
  const tickets = calls.list === undefined ? null : new Tickets(calls.list)
  /** Queues the call, and starts a fiber for its key if there is none. */
  const enter = (key: Key, call: ModifyCall, clock: Clock.Clock): Effect.Effect<unknown> =>
    Effect.uninterruptible(Effect.suspend(() => {
      const present = queues.get(key)
      if (present !== undefined) {
        present.add(call)
        return Effect.void
      }
      const queue = new ModifyQueue({ calls, tickets, key, valueBytes, clock })
      queue.add(call)
      queues.set(key, queue)
      // Its calls belong to several callers, so it does not end with the one that started it.
      return Effect.forkDetach(queue.run(() => void queues.delete(key)))
    }))

  return <A>(
    key: string,
    f: (entry: Entry | null) => readonly [result: A, change: EntryChange],
    options?: CallOptions
  ) => {
    const checkedKey = keyOf(key)
    if (checkedKey instanceof InvalidRequest) return Effect.fail(checkedKey)
    const refusal = checkChanger("modify", f)
    if (refusal !== null) return Effect.fail(refusal)
    const timeout = checkTimeout(writeOptions.call, options)
    if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
    return Effect.clockWith((clock) => {
      const call = new ModifyCall(f, monotonicMs(clock), timeout)
      return Effect.ensuring(
        Effect.andThen(enter(checkedKey, call, clock), call.awaitAnswer()),
        Effect.sync(() => call.leave())
      ) as Effect.Effect<ModifyResult<A>, ModifyError>
    })
  }
}
