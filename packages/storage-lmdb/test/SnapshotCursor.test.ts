import { assert, it } from "@effect/vitest"
import type { SnapshotEncoder } from "../src/snapshots/SnapshotBuild.ts"
import { SnapshotCursor } from "../src/snapshots/SnapshotCursor.ts"

it("frees the chunks that it drops, and neither those it keeps nor what a reader got", () => {
  const chunks = [Uint8Array.of(1, 2), Uint8Array.of(3, 4), Uint8Array.of(5, 6)]
  const coming = [...chunks]
  const encoder: Pick<SnapshotEncoder, "encodeUnsafe"> = { encodeUnsafe: () => coming.splice(0) }
  const cursor = new SnapshotCursor(encoder as SnapshotEncoder, 2)
  cursor.advance(0)
  const first = cursor.copy(0, 2)
  cursor.advance(4)
  assert.deepStrictEqual(chunks.map(({ buffer }) => buffer.byteLength), [0, 2, 2])
  assert.deepStrictEqual([...first, ...cursor.copy(2, 6)], [1, 2, 3, 4, 5, 6])
})
