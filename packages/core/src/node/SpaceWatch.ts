/** Checks the disk's free space every second, and earlier if much may have been written since. */
import { Duration, Effect, Queue } from "effect"
import type { StorageFailed } from "../DistKvError.ts"
import { LogStore } from "../ports/LogStore.ts"
import type { NodeMessage } from "../raft/roles/NodeMessage.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"

/** How often free space is checked. A snapshot fills the disk faster than writes. */
const spaceEvery = Duration.seconds(1)
const spaceEveryWhileReceiving = Duration.millis(100)
/**
 * Free space is also checked once an eighth of it has been written to the log. The state needs as much again, and a
 * disk can fill within a second.
 */
const partsOfSpace = 8

const pause = ({ receiving }: NodeState): Duration.Duration =>
  receiving.incoming === null ? spaceEvery : spaceEveryWhileReceiving

export interface SpaceWatch {
  /** The log has grown by this many bytes. */
  readonly written: (bytes: number) => void
  /** Runs forever. Reports how much space is left above its disk reserve. */
  readonly run: (state: NodeState) => Effect.Effect<never, StorageFailed>
}

export const make = Effect.fnUntraced(function*(
  offer: (message: NodeMessage) => void
): Effect.fn.Return<SpaceWatch, never, LogStore> {
  const store = yield* LogStore
  const checks = yield* Queue.sliding<true>(1)
  let checkAfter = Number.POSITIVE_INFINITY
  return {
    written: (bytes) => {
      checkAfter -= bytes
      if (checkAfter <= 0) Queue.offerUnsafe(checks, true)
    },
    run: (state) =>
      Effect.gen(function*() {
        while (true) {
          const left = yield* store.spaceLeft
          if (left === null) return yield* Effect.never
          const full = left <= 0
          // The amount matters even if it suffices for writes, because a snapshot may need more.
          if (full !== state.diskSpace.isFull || left !== state.diskSpace.left) {
            offer({ _tag: "SpaceChanged", full, bytes: left })
          }
          if (full) {
            yield* Effect.sleep(spaceEvery)
            continue
          }
          checkAfter = left / partsOfSpace
          yield* Effect.raceFirst(Effect.sleep(pause(state)), Queue.take(checks))
          checkAfter = Number.POSITIVE_INFINITY
        }
      })
  }
})
