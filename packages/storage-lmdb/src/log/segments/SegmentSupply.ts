/**
 * Makes the files of new segments, and reuses or removes those of unneeded ones. Calls must not overlap.
 *
 * Unneeded segments go oldest first, so that those which remain have no gap. If another program has the oldest one
 * open, all are left for later, so that no step waits for that program.
 */
import { isInUse, type RetryOptions } from "@distkv/files/internal"
import { untilDone } from "../../io/Done.ts"
import { describeCause } from "../../io/Failure.ts"
import type { OpenSegment } from "./OpenSegment.ts"
import { encodeHead, newHead, segmentHeadBytes, segmentName } from "./Segment.ts"
import type { SegmentFile, SegmentFiles } from "./SegmentFiles.ts"
import { markShortage } from "./Shortage.ts"

/** The name of a segment that is being prepared. It gets its final name once its header is durable. */
export const unfinished = "next"

const atOnce: RetryOptions = { waitMs: 0 }

/** A file that is in use is reported after this many refusals in a row, because a few are normal. */
const warnAtRefusals = 8

/** The size of the first segment. Each further one has twice the size, so that a new node starts sooner. */
const firstBytes = 256 * 1024

export class SegmentSupply {
  /** Unneeded segments, oldest first. */
  readonly freed: Array<OpenSegment> = []
  private readonly files: SegmentFiles
  private readonly bytes: number
  /** The next segment, while its file still has the name `unfinished`. */
  private unnamed: OpenSegment | null = null
  private refusals = 0

  constructor(files: SegmentFiles, segmentBytes: number) {
    this.files = files
    this.bytes = Math.max(segmentBytes, 2 * segmentHeadBytes)
  }

  /** After a shortage, call it again with the same number. */
  async make(number: number, mayReuse: boolean): Promise<OpenSegment> {
    const { files } = this
    const bytes = Math.min(this.bytes, firstBytes * 2 ** (number - 1))
    if (this.unnamed === null) {
      const spare = mayReuse && bytes === this.bytes ? await this.takeSpare() : undefined
      const file = spare ?? await files.create(unfinished, bytes).catch(markShortage)
      this.unnamed = { head: newHead(number), name: segmentName(number), file, bytes }
      const head = encodeHead(this.unnamed.head)
      await untilDone((done) => file.write([head], 0, done))
    }
    const segment = this.unnamed
    try {
      // Only the first segment waits for its file, since it has no predecessor that could grow meanwhile.
      await files.rename(unfinished, segment.name, number === 1 ? {} : atOnce)
    } catch (cause) {
      if (isInUse(cause)) markShortage(cause)
      throw cause
    }
    this.unnamed = null
    return segment
  }

  /** Removes the oldest unneeded segment. False if it is in use. */
  async removeOldest(): Promise<boolean> {
    const file = await this.takeOldest((name) => this.files.remove(name, atOnce))
    await file?.close()
    return file !== undefined
  }

  async close(): Promise<void> {
    await Promise.all([...this.freed.map(({ file }) => file.close()), this.unnamed?.file.close()])
  }

  private async takeSpare(): Promise<SegmentFile | undefined> {
    const [oldest] = this.freed
    if (oldest === undefined) return undefined
    if (oldest.bytes !== this.bytes) return void await this.removeOldest()
    // Renamed first: a crash in between must not leave a segment whose header has another number.
    return await this.takeOldest((name) => this.files.rename(name, unfinished, atOnce))
  }

  /** The file of the oldest unneeded segment, after `change` has taken its name away; undefined if it is in use. */
  private async takeOldest(change: (name: string) => Promise<void>): Promise<SegmentFile | undefined> {
    try {
      await change(this.freed[0]!.name)
    } catch (cause) {
      if (!isInUse(cause)) throw cause
      if (++this.refusals === warnAtRefusals) {
        this.files.warn?.(
          `the log grows, because an old file of it is in use (${describeCause(cause)}): ` +
            "exclude the data directory from virus scanners and backup programs"
        )
      }
      return undefined
    }
    this.refusals = 0
    return this.freed.shift()!.file
  }
}
