/** Uploads a node's state as a snapshot, beside the records that go on meanwhile. */
import { SnapshotUnwritten, type StorageFailed, type StoredSnapshot } from "@distkv/core"
import type { BucketFailed, RaftNode } from "@distkv/core/internal/backup"
import { Effect, Stream } from "effect"
import type { Appender } from "./Appender.ts"
import type { Chain } from "./chain/Chain.ts"
import { uploadParts } from "./chain/Parts.ts"
import type { Base, Link, Mark } from "./chain/Record.ts"

const pieceBytes = 256 * 1024

export const streamSnapshot = ({ id, read }: StoredSnapshot): Stream.Stream<Uint8Array, SnapshotUnwritten> =>
  Stream.unfold(0, (offset) =>
    offset >= id.bytes
      ? Effect.succeed(undefined)
      : Effect.map(read(offset, pieceBytes), (bytes) => [bytes, offset + bytes.length] as const))

interface UploadParts {
  readonly node: RaftNode
  readonly appender: Appender
  readonly patient: Chain
}

/** A snapshot that is in the bucket, and that no record names yet. */
export interface Uploaded {
  readonly base: Omit<Base, "record">
  readonly mark: Mark
}

/**
 * The last checkpoint must include all that `tail` has. `opened` gets its last index.
 */
export const uploadSnapshot = Effect.fnUntraced(function*(
  { appender, node: { state, stateStore }, patient: chain }: UploadParts,
  tail: Link,
  opened: (index: number) => void = () => undefined
): Effect.fn.Return<Uploaded, BucketFailed | SnapshotUnwritten | StorageFailed> {
  opened(state.machine.checkpointed)
  yield* appender.alignClock
  const at = appender.clock.now()
  const content = appender.pastReaders.chooseContent(tail)
  return yield* Effect.scoped(Effect.gen(function*() {
    const snapshot = yield* stateStore.snapshot(state.clusterId, content)
    if (snapshot === null) return yield* new SnapshotUnwritten({ message: "the node has no checkpoint yet" })
    const { last: { index }, revision } = snapshot.header
    const parts = yield* uploadParts(chain, tail.number + 1, streamSnapshot(snapshot))
    return {
      base: { ...parts, index, ...(content === "present" && { historyFrom: revision }) },
      mark: { at, index, revision }
    }
  }))
})
