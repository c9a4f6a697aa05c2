/** A consistent copy of the whole store as a stream of bytes, for a backup. */
import { Duration, Effect, Stream } from "effect"
import {
  DeadlineExceeded,
  InvalidRequest,
  Overloaded,
  type ReadError,
  type Shutdown,
  StorageFailed
} from "../DistKvError.ts"
import type { LogIndex } from "../domain/Position.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import type { SnapshotUnwritten, StoredSnapshot } from "../ports/StateStore.ts"
import type { Checked } from "../requests/Checks.ts"
import { countingRefusal } from "./NodeStatus.ts"

/** The size of each piece, in bytes. */
const pieceBytes = 64 * 1024
/** How often to check for a new checkpoint. */
const pollInterval = Duration.millis(20)

/**
 * The current entries and sessions, without the history. They are those of the first checkpoint that includes the index
 * from `barrier`, and so all writes that were acknowledged before the call. The deadline limits only the time until
 * that checkpoint begins, not its duration or that of building the snapshot. A slow reader does not slow down the node.
 */
export const backup = (
  node: RaftNode,
  timeout: Checked<number>,
  barrier: Effect.Effect<LogIndex, ReadError>
): Stream.Stream<Uint8Array, ReadError> =>
  Stream.unwrap(Effect.gen(function*() {
    if (timeout instanceof InvalidRequest) return yield* timeout
    const { clock } = node.state.parts
    const deadline = clock() + timeout
    const index = yield* barrier
    yield* checkpointWith(node, index, deadline - clock())
    const snapshot = yield* runCopyStep(node, node.stateStore.snapshot(node.state.clusterId, "present"))
    if (snapshot === null) return yield* new StorageFailed({ message: "there is no checkpoint to copy" })
    return readSnapshot(node, snapshot)
  }))

/**
 * Waits for a checkpoint that holds everything up to `index`. The deadline is for it to begin; writing it has no
 * time limit.
 */
export const checkpointWith = Effect.fnUntraced(function*(
  node: RaftNode,
  index: LogIndex,
  timeout: number
): Effect.fn.Return<void, Shutdown | StorageFailed | DeadlineExceeded> {
  const { machine, parts } = node.state
  let deadline = parts.clock() + timeout
  while (machine.checkpointed < index) {
    yield* checkRunning(node)
    node.checkpointer.soon()
    if (machine.isFrozen) deadline = parts.clock() + timeout
    else if (parts.clock() > deadline) {
      return yield* new DeadlineExceeded({
        message: "no checkpoint with all acknowledged writes was made within the deadline; allow a longer timeout"
      })
    }
    yield* node.clock.sleep(pollInterval)
  }
})

/** Runs a step of a copy. Without room for the copy, only the call fails. Damaged state stops the node. */
export const runCopyStep = <A, R>(
  node: RaftNode,
  step: Effect.Effect<A, SnapshotUnwritten | StorageFailed, R>
): Effect.Effect<A, Overloaded | StorageFailed, R> =>
  step.pipe(
    Effect.tapErrorTag("StorageFailed", (error) => Effect.sync(() => node.fail(error))),
    Effect.catchTag("SnapshotUnwritten", ({ message }) =>
      countingRefusal(node, Effect.fail(new Overloaded({ message, reason: "disk", retryAfterMs: 1000 }))))
  )

export const checkRunning = (node: RaftNode): Effect.Effect<void, Shutdown | StorageFailed> =>
  Effect.suspend(() => {
    const refusal = node.refusal()
    return refusal === null ? Effect.void : Effect.fail(refusal)
  })

export const readSnapshot = (node: RaftNode, snapshot: StoredSnapshot): Stream.Stream<Uint8Array, ReadError> =>
  Stream.unfold(0, (offset) =>
    Effect.gen(function*() {
      yield* checkRunning(node)
      if (offset >= snapshot.id.bytes) return undefined
      const bytes = yield* runCopyStep(node, snapshot.read(offset, pieceBytes))
      return [bytes, offset + bytes.length] as const
    }))
