/** Counters for users of Effect. */
import { Effect } from "effect"
import { DistKv } from "../../DistKv.ts"
import { capture } from "../../domain/calls/Capture.ts"
import { describeWrite } from "../../requests/slips/Accesses.ts"
import { checkWhenRun } from "../../requests/slips/FiberCalls.ts"
import { identifyStore, learnStore } from "../../requests/StoreIdentity.ts"
import type { IncrementError, IncrementResult } from "./Increment.ts"
import { findSums, type IncrementOptions } from "./Sums.ts"

/** Atomic counters: keys whose value is a safe integer in decimal digits. In a txn, use `Op.increment`. */
export const Counter = {
  /**
   * Adds `by` to a counter, which begins at 0, and returns the new value. Concurrent calls for one key share a write,
   * and each gets its own value.
   */
  increment: (key: string, options?: IncrementOptions): Effect.Effect<IncrementResult, IncrementError, DistKv> => {
    const captured = capture(options)
    return Effect.flatMap(
      DistKv,
      (kv) =>
        Effect.flatMapEager(
          learnStore(kv),
          () => checkWhenRun(identifyStore(kv), describeWrite, key, findSums(kv).increment(key, captured))
        )
    )
  }
}
