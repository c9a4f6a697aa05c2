/** Pauses and resumes a queue for all replicas. */
import { Op, type ServiceError } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import type { StoredQueue } from "./Layout.ts"

/** Running jobs go on, and new ones can be added. */
export const setPaused = (queue: StoredQueue, isPaused: boolean): Effect.Effect<void, ServiceError> =>
  Effect.asVoid(
    Effect.suspend(() => queue.kv.txn({ then: [isPaused ? Op.set(queue.paused, "") : Op.delete(queue.paused)] }))
  )
