/** Pauses and resumes a queue for all replicas. */
import { Effect } from "effect"
import type { ServiceError } from "../DistKvError.ts"
import { Op } from "../Txn.ts"
import type { StoredQueue } from "./Layout.ts"
import { requireStoreClaims } from "./StoreClaim.ts"

/** Running jobs go on, and new ones can be added. */
export const setPaused = (queue: StoredQueue, isPaused: boolean): Effect.Effect<void, ServiceError> =>
  Effect.asVoid(Effect.flatMap(
    isPaused ? requireStoreClaims(queue, "pause") : Effect.void,
    () => queue.kv.txn({ then: [isPaused ? Op.set(queue.paused, "") : Op.delete(queue.paused)] })
  ))
