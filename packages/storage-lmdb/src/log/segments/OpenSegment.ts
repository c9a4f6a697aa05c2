/** A segment with an open file. */
import type { SegmentHead } from "./Segment.ts"
import type { SegmentFile } from "./SegmentFiles.ts"

export interface OpenSegment {
  readonly head: SegmentHead
  readonly name: string
  readonly file: SegmentFile
  /** The size of the file, in bytes. One large frame may extend it. */
  bytes: number
}
