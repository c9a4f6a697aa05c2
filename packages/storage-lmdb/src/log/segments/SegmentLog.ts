/**
 * The log in append-only files. Each durable step is one frame, written by one synchronous write to a preallocated
 * file. See `Frame.ts` and `SegmentRecovery.ts`.
 *
 * When a segment is full, the log continues in the next one. That is prepared ahead of time, if possible from the file
 * of a segment that is no longer needed. The first frame of each segment repeats the hard state and the base, so that
 * earlier segments can be removed.
 *
 * Reads may overlap with steps. Steps must not overlap each other: the caller runs one at a time.
 */
import {
  type HardState,
  type Incarnation,
  type LogEntry,
  type LogId,
  type LogIndex,
  type LogSize,
  StorageFailed,
  type TermRun
} from "@distkv/core"
import { untrustedData } from "@distkv/core/internal"
import { type Done, toError, untilDone } from "../../io/Done.ts"
import { encodeFrame, frameSize, readEntries, readHead, type Step } from "./Frame.ts"
import type { OpenSegment } from "./OpenSegment.ts"
import { readFrames } from "./readFrames.ts"
import { segmentHeadBytes } from "./Segment.ts"
import type { SegmentFiles } from "./SegmentFiles.ts"
import { type Recovered, recoverSegments } from "./SegmentRecovery.ts"
import { SegmentSupply, unfinished } from "./SegmentSupply.ts"
import { ignoreShortage, mayOutgrow } from "./Shortage.ts"
import type { Spans } from "./Spans.ts"

/** Number of unneeded segments that are kept for reuse. */
const keptSpares = 1

/** Until the next segment is ready, a full one may grow by this many times its size, up to `maxGrowthBytes`. */
const maxGrowth = 4
const maxGrowthBytes = 64 * 1024 * 1024

/** A buffer larger than this is released after the step that needed it. */
const keptBufferBytes = 4 * 1024 * 1024

export class SegmentLog {
  private readonly files: SegmentFiles
  private readonly segmentBytes: number
  /** Oldest first. Segments after `current` have no frames yet. */
  private readonly segments: Array<OpenSegment>
  private current: number
  private at: number
  private sequence: number
  private readonly spans: Spans
  private latest: HardState | null
  private owner: Incarnation | null
  /** The pending preparation of the next segment. */
  private making: Promise<void> | null = null
  /** The number of preparations that have not ended. */
  private preparations = 0
  /** True while a step waits for one. */
  private isAwaited = false
  private buffer = Buffer.allocUnsafeSlow(64 * 1024)
  private readers = 0
  /** Has the unneeded segments, which are reused or removed when there are no readers. */
  private readonly supply: SegmentSupply
  private readonly lastObsolete: number

  private constructor(files: SegmentFiles, segmentBytes: number, recovered: Recovered) {
    this.files = files
    this.segmentBytes = segmentBytes
    this.supply = new SegmentSupply(files, segmentBytes)
    this.lastObsolete = recovered.lastObsolete
    this.segments = [...recovered.segments]
    this.current = recovered.current
    this.at = recovered.at
    this.sequence = recovered.sequence
    this.spans = recovered.spans
    this.latest = recovered.hardState
    this.owner = recovered.incarnation
  }

  /** Opens the log and reads all segments. Rejects with `StorageFailed` if one is damaged or has a newer format. */
  static async open(files: SegmentFiles, segmentBytes: number): Promise<SegmentLog> {
    try {
      await files.remove(unfinished)
      const log = new SegmentLog(files, segmentBytes, await recoverSegments(files))
      log.free()
      return log
    } catch (cause) {
      await files.close?.()
      throw cause
    }
  }

  /** The durable hard state; null before the first step. */
  get hardState(): HardState | null {
    return this.latest
  }

  /** The owner's incarnation; null before the first step. */
  get incarnation(): Incarnation | null {
    return this.owner
  }

  /** The position before the first retained entry. */
  get base(): LogId {
    return this.spans.base
  }

  get last(): LogIndex {
    return this.spans.last
  }

  get terms(): ReadonlyArray<TermRun> {
    return this.spans.terms
  }

  get sizes(): ReadonlyArray<LogSize> {
    return this.spans.sizes
  }

  /** Records the log's owner with its first hard state. */
  async claim(incarnation: Incarnation, hardState: HardState): Promise<void> {
    this.owner = incarnation
    await this.write({ hardState, base: null, reset: false, entries: [] })
  }

  /** `append` as a promise. */
  write(step: Step): Promise<void> {
    return untilDone((done) => this.append(step, done))
  }

  /** Calls `done` when the step is durable. Calls must not overlap, or follow a failure. */
  append(step: Step, done: Done): void {
    if (this.owner === null) done(new StorageFailed({ message: "the log has no owner yet; nothing was written" }))
    else if (this.hasRoom(step)) this.writeFrame(step, done)
    else this.advance().then(() => this.writeFrame(step, done), (cause: unknown) => done(toError(cause)))
  }

  /**
   * Reads entries from `from` (or the first retained one) to `to`: at least one, and otherwise as many as fit in
   * `maxBytes`.
   */
  async read(from: LogIndex, to: LogIndex, maxBytes: number): Promise<ReadonlyArray<LogEntry>> {
    const found: Array<LogEntry> = []
    const begin = Math.max(from, this.base.index + 1)
    let bytes = 0
    this.readers++
    try {
      const frames = readFrames([...this.spans.within(begin, to)], maxBytes)
      for await (const [{ at, first, last, segment }, content] of frames) {
        const head = readHead(content, 0, segment.head.seed)
        const entries = head === null || typeof head === "number" || head.first !== first
          ? "the frame differs from what was written"
          : readEntries(content, 0, head, begin, Math.min(to, last))
        if (typeof entries === "string") throw damaged(`${entries} (at ${at} of ${segment.name})`)
        for (const entry of entries) {
          bytes += entry.record.length
          if (found.length > 0 && bytes > maxBytes) return found
          found.push(entry)
        }
      }
      return found
    } finally {
      this.readers--
    }
  }

  /** Waits for the preparation of the next segment, then closes the files. */
  async close(): Promise<void> {
    await this.making?.catch(ignore)
    await Promise.all([...this.segments.map(({ file }) => file.close()), this.supply.close()])
    await this.files.close?.()
  }

  private get hasNext(): boolean {
    return this.current + 1 < this.segments.length
  }

  /** True if the oldest unneeded segment is not to be kept as a spare. */
  private get hasSurplus(): boolean {
    const { freed } = this.supply
    return freed.length > keptSpares || (freed[0]?.head.number ?? Infinity) <= this.lastObsolete
  }

  private hasRoom(step: Step): boolean {
    const present = this.segments[this.current]
    return present !== undefined && (this.at === segmentHeadBytes || this.at + frameSize(step) <= this.endOf(present))
  }

  private writeFrame(step: Step, done: Done): void {
    const segment = this.segments[this.current]!
    const whole = this.at === segmentHeadBytes ? this.withState(step) : step
    const size = frameSize(whole)
    let pieces: ReadonlyArray<Uint8Array>
    try {
      const stamp = { sequence: this.sequence, incarnation: this.owner!, seed: segment.head.seed }
      pieces = encodeFrame(this.findBuffer(size), whole, stamp)
    } catch (cause) {
      return done(toError(cause))
    }
    segment.file.write(pieces, this.at, (failure) => {
      if (failure === null) this.apply(step, segment, size)
      done(failure)
    })
  }

  private findBuffer(size: number): Buffer {
    const buffer = this.buffer.length < size ? Buffer.allocUnsafeSlow(2 * size) : this.buffer
    if (buffer.length <= keptBufferBytes) this.buffer = buffer
    return buffer
  }

  /** Continues in the next segment, unless there can be none for now and the full one may grow. */
  private async advance(): Promise<void> {
    if (!this.hasNext) {
      this.isAwaited = true
      this.prepare()
      try {
        await this.making
      } catch (cause) {
        if (this.segments[this.current] !== undefined && mayOutgrow(this.at, cause)) return
        throw cause
      } finally {
        this.isAwaited = false
      }
    }
    this.current++
    this.at = segmentHeadBytes
    this.prepare()
  }

  /**
   * The offset up to which steps may be written. A preparation takes about ten turns of the event loop. A busy leader
   * that waited for them would fall behind its followers, and hand leadership over as if its disk were slow.
   */
  private endOf(present: OpenSegment): number {
    if (this.hasNext || this.preparations === 0) return present.bytes
    return Math.max(present.bytes, this.segmentBytes + Math.min(maxGrowth * this.segmentBytes, maxGrowthBytes))
  }

  private withState(step: Step): Step {
    return { ...step, hardState: step.hardState ?? this.latest, base: step.base ?? this.spans.base }
  }

  private apply(step: Step, segment: OpenSegment, size: number): void {
    const { base, entries, hardState, reset } = step
    const at = this.at
    this.at += size
    segment.bytes = Math.max(segment.bytes, this.at)
    this.sequence++
    if (hardState !== null) this.latest = hardState
    if (base !== null) {
      if (reset) this.spans.reset(base)
      else this.spans.drop(base)
    }
    const first = entries[0]?.index
    if (first !== undefined) {
      const last = first + entries.length - 1
      this.spans.add({ segment, at, bytes: size, first, last }, entries)
    }
    if (base !== null) this.free()
  }

  /** Releases the oldest segments without retained entries, so that their files can be reused. */
  private free(): void {
    while (this.current > 0 && !this.spans.uses(this.segments[0]!)) {
      this.supply.freed.push(this.segments.shift()!)
      this.current--
    }
    this.prepare()
  }

  /** Prepares the next segment if there is none, and removes surplus files unless the log needs that time. */
  private prepare(): void {
    if (this.making !== null && this.hasNext && !this.hasSurplus) return
    const before = this.making?.catch(ignoreShortage) ?? Promise.resolve()
    this.preparations++
    this.making = before.then(async () => {
      const number = (this.segments.at(-1)?.head.number ?? 0) + 1
      if (!this.hasNext) this.segments.push(await this.supply.make(number, this.readers === 0))
      while (this.hasSurplus && this.readers === 0 && this.hasNext && !this.isAwaited) {
        if (!await this.supply.removeOldest()) break
      }
    }).finally(() => this.preparations--)
    // The next step that needs the segment reports the failure.
    this.making.catch(ignore)
  }
}

const ignore = () => {}

const damaged = (why: string) => untrustedData(`the log is damaged: ${why}`)
