/**
 * Reads all segments at the start, and distinguishes a torn last write from damage.
 *
 * Each frame is written only after the previous one is durable. So a power loss leaves at most one incomplete frame, at
 * the very end, which was never acknowledged. Anything wrong before an intact frame is damage to acknowledged data. A
 * damaged last frame looks like a torn one here; only the mark can tell them apart.
 *
 * A complete last frame may be in the system's cache only: after a failed write its pages count as written, and the
 * system would never write them again. So the last frame is rewritten before it is reported.
 *
 * A removed segment may come back, as where directories cannot be synced, and is then followed by a gap. The segments
 * before a gap are obsolete if those after it show that they hold every entry above the base. Any other gap is damage.
 */
import { type HardState, type Incarnation, type LogEntry, logStart } from "@distkv/core"
import { untrustedData } from "@distkv/core/internal"
import { untilDone } from "../../io/Done.ts"
import { newerFormat } from "../../io/Failure.ts"
import { type FrameHead, frameVersion, laterFrame, readEntries, readHead } from "./Frame.ts"
import type { OpenSegment } from "./OpenSegment.ts"
import { decodeHead, numberOfName, segmentHeadBytes, segmentVersion } from "./Segment.ts"
import type { SegmentFile, SegmentFiles } from "./SegmentFiles.ts"
import { Spans } from "./Spans.ts"

/** The content of the segments. */
export interface Recovered {
  /** All segments, oldest first. */
  readonly segments: ReadonlyArray<OpenSegment>
  /** The index of the current segment in `segments`, or -1 if there is none, and the offset of the next frame in it. */
  readonly current: number
  readonly at: number
  /** The sequence of the next frame. */
  readonly sequence: number
  readonly spans: Spans
  readonly hardState: HardState | null
  /** The incarnation of the node that wrote the segments; null if nothing was written. */
  readonly incarnation: Incarnation | null
  /** Segments up to this number lie before a gap, and are to be removed; 0 if there is no gap. */
  readonly lastObsolete: number
}

export const recoverSegments = async (files: SegmentFiles): Promise<Recovered> => {
  const numbers = (await files.list()).map((name) => ({ name, number: numberOfName(name) }))
  const segments: Array<OpenSegment> = []
  const reader = new Reader()
  try {
    for (const { name, number } of numbers.sort((a, b) => (a.number ?? 0) - (b.number ?? 0))) {
      if (number !== null) segments.push(await openSegment(files, name, number))
    }
    for (const [i, segment] of segments.entries()) {
      reader.read(segment, i, await segment.file.read(0, segment.bytes))
    }
    const recovered = reader.finish(segments)
    await reader.writeLast()
    return recovered
  } catch (cause) {
    await Promise.all(segments.map(({ file }) => file.close()))
    throw cause
  }
}

const openSegment = async (files: SegmentFiles, name: string, number: number): Promise<OpenSegment> => {
  const file = await files.open(name)
  try {
    const head = decodeHead(await file.read(0, segmentHeadBytes))
    if (typeof head === "number") throw newerFormat(`the log's segment ${name}`, head, segmentVersion)
    if (head === null || head.number !== number) throw damaged(`the header of its segment ${name} is incomplete`)
    return { head, name, file, bytes: await file.bytes() }
  } catch (cause) {
    await file.close()
    throw cause
  }
}

/** Reads the segments in order. */
class Reader {
  private readonly spans = new Spans(logStart)
  private hardState: HardState | null = null
  private incarnation: Incarnation | null = null
  private sequence = 1
  private current = -1
  private at = segmentHeadBytes
  private isFirst = true
  /** The last gap between segments. */
  private gap: { readonly lastObsolete: number; readonly flaw: string } | null = null
  /** True if a frame after that gap shows where the log ends. One with only a vote or a base does not. */
  private knowsEnd = false
  private last: { readonly file: SegmentFile; readonly at: number; readonly frame: Buffer } | null = null

  read(segment: OpenSegment, place: number, bytes: Buffer): void {
    let at = segmentHeadBytes
    while (true) {
      const head = this.headAt(segment, bytes, at)
      if (head === null) break
      const entries = readEntries(bytes, at, head)
      if (typeof entries === "string") break
      this.apply(segment, at, head, entries)
      this.last = { file: segment.file, at, frame: bytes.subarray(at, at + head.bytes) }
      at += head.bytes
      this.current = place
      this.at = at
    }
    const { incarnation, sequence } = this
    const later = laterFrame(bytes, at, { incarnation, seed: segment.head.seed, sequence })
    if (later !== null) {
      throw damaged(`the bytes at ${at} of ${segment.name} are damaged, but a later frame at ${later} is intact`)
    }
  }

  finish(segments: ReadonlyArray<OpenSegment>): Recovered {
    const { at, current, gap, hardState, incarnation, sequence, spans } = this
    if (gap !== null && (!this.knowsEnd || spans.firstHeld > spans.base.index + 1)) throw damaged(gap.flaw)
    if (hardState === null && incarnation !== null) throw damaged("no frame holds a term and vote")
    if (spans.firstHeld > spans.base.index + 1) {
      throw damaged(`it begins at index ${spans.firstHeld}, but only entries up to ${spans.base.index} were dropped`)
    }
    spans.drop(spans.base)
    return {
      segments,
      current: current === -1 && segments.length > 0 ? 0 : current,
      at: current === -1 ? segmentHeadBytes : at,
      sequence,
      spans,
      hardState,
      incarnation,
      lastObsolete: gap?.lastObsolete ?? 0
    }
  }

  /** Writes the bytes that were checked, because another read might return different ones. */
  async writeLast(): Promise<void> {
    const { last } = this
    if (last !== null) await untilDone((done) => last.file.write([last.frame], last.at, done))
  }

  /** The header of the next frame, at `at`; null if there is none. */
  private headAt(segment: OpenSegment, bytes: Buffer, at: number): FrameHead | null {
    const head = readHead(bytes, at, segment.head.seed)
    if (typeof head === "number") throw newerFormat(`the log's segment ${segment.name}`, head, frameVersion)
    if (head === null) return null
    // Removed segments had the first sequences.
    if (this.isFirst && head.sequence >= this.sequence) return head
    if (head.sequence > this.sequence) {
      const flaw = `the frames from ${this.sequence} on are missing before frame ${head.sequence} in ${segment.name}`
      if (at !== segmentHeadBytes) throw damaged(flaw)
      this.gap = { lastObsolete: segment.head.number - 1, flaw }
      this.knowsEnd = false
      this.spans.reset(logStart)
      return head
    }
    return head.sequence === this.sequence ? head : null
  }

  /**
   * True if the node has acknowledged anything. Before that, an interrupted first start may be repeated with another
   * incarnation.
   */
  private get hasAcknowledged(): boolean {
    return this.spans.last > 0 || (this.hardState !== null && this.hardState.term > 0)
  }

  private apply(
    segment: OpenSegment,
    at: number,
    head: FrameHead,
    entries: ReadonlyArray<LogEntry>
  ): void {
    const { base, bytes, count, first, hardState, incarnation, reset, sequence } = head
    if (this.incarnation !== null && incarnation !== this.incarnation && this.hasAcknowledged) {
      throw damaged(`${segment.name} holds frames of incarnation ${this.incarnation} and of ${incarnation}`)
    }
    const { spans } = this
    this.isFirst = false
    this.incarnation = incarnation
    this.sequence = sequence + 1
    if (hardState !== null) this.hardState = hardState
    if (base !== null) {
      if (reset) spans.reset(base)
      else spans.drop(base)
    }
    if (reset || count > 0) this.knowsEnd = true
    if (count === 0) return
    // Earlier frames may have been removed with their segments; a later frame then has the base that allows it.
    if (spans.last > spans.base.index && first > spans.last + 1) {
      throw damaged(`index ${spans.last} is followed by ${first} in ${segment.name}`)
    }
    spans.add({ segment, at, bytes, first, last: first + count - 1 }, entries)
  }
}

const damaged = (why: string) => untrustedData(`the log is damaged: ${why}`)
