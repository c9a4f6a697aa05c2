/** A place in the stream of a snapshot. It only moves forward, and keeps the latest bytes for pieces that were lost. */
import { freeBuffer } from "../io/freeBuffer.ts"
import type { SnapshotEncoder } from "./SnapshotBuild.ts"

export class SnapshotCursor {
  /** The offset of the first byte that is kept, and the one after the last. */
  start = 0
  end = 0
  /** The highest offset that was asked for. */
  asked = -1
  readonly encoder: SnapshotEncoder
  private readonly keptBytes: number
  private readonly chunks: Array<Uint8Array> = []

  constructor(encoder: SnapshotEncoder, keptBytes: number) {
    this.encoder = encoder
    this.keptBytes = keptBytes
  }

  /** Encodes for one turn at most, and drops bytes that are far before `offset`. */
  advance(offset: number): void {
    const { chunks } = this
    for (const chunk of this.encoder.encodeUnsafe()) {
      chunks.push(chunk)
      this.end += chunk.length
    }
    while (chunks.length > 0 && this.start + chunks[0]!.length <= offset - this.keptBytes) {
      const dropped = chunks.shift()!
      this.start += dropped.length
      // Each chunk has a buffer of its own, and readers get copies.
      freeBuffer(dropped)
    }
  }

  /** Copies bytes that lie between `start` and `end`. */
  copy(from: number, to: number): Uint8Array {
    const bytes = new Uint8Array(to - from)
    let at = this.start
    for (const chunk of this.chunks) {
      if (at < to && at + chunk.length > from) {
        bytes.set(chunk.subarray(Math.max(0, from - at), to - at), Math.max(0, at - from))
      }
      at += chunk.length
    }
    return bytes
  }
}
