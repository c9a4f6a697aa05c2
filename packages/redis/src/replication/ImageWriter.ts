/**
 * Replaces the log by an image, slice by slice, while commands go on. The image counts once `redis/image` names it, and
 * nothing is deleted before. So every revision of the store, and every backup, holds a whole key space.
 *
 * `writeImages` runs beside the owner, which calls `startIfDue` between two batches.
 */
import { Guard } from "@distkv/core"
import { Deferred, Effect, Latch } from "effect"
import type { RunnerFailed } from "../execution/CallRunner.ts"
import type { RecordKind, RunnerStats } from "../execution/Runner.ts"
import { release } from "../protocol/LargeBuffers.ts"
import type { CommitError, Fence } from "./Fence.ts"
import { imageKey, imagePieceKey, type ImageRecord, logKey, measurePiece, noImage, splitRecord } from "./Layout.ts"
import { paceWrite } from "./paceWrite.ts"
import type { Parts } from "./Parts.ts"
import type { Position } from "./Replayer.ts"

/**
 * The time for voters to read the log that an image has replaced, unless the disk is short of room. One that misses it
 * must load the image.
 */
const trimDelayMs = 1000
/** The pause after an image that did not fit on the disk. */
const retryMs = 10_000
/** The pieces that one txn deletes. Those of images are all large. */
const logStep = 500
const imageStep = 16
/**
 * Keys that commands replace stay in memory until the image has them. If it grows twice as fast as the log, those are
 * at most an eighth of all keys.
 */
const leadFactor = 2
/** Reads wait too, so after a very large write the commands go on before the image has caught up. */
const longestWaitMs = 250

/** What has been written of an image. */
interface Progress extends Pick<ImageRecord, "logBytes" | "upTo"> {
  pieces: number
  bytes: number
}

export class ImageWriter {
  readonly #parts: Parts
  readonly #fence: Fence
  #image: ImageRecord
  /** Those after the last batch. */
  #totals = { piece: 0, keys: 0, bytes: 0 }
  /** Set while the writer is idle. */
  #start: Deferred.Deferred<Position> | null = null
  /** The most that the keys would have taken in an image, since the last one. */
  #peakBytes: number
  /** While an image is written, the log may grow up to this size. */
  #mostLogBytes = Infinity
  readonly #hasAdvanced = Latch.makeUnsafe(false)

  constructor(parts: Parts, fence: Fence, image: ImageRecord) {
    this.#parts = parts
    this.#fence = fence
    this.#image = image
    this.#peakBytes = image.bytes
  }

  /** The runner's key space must be that of the log up to `position`. */
  startIfDue(
    position: Position,
    { imageBytes: nextImageBytes, keys }: RunnerStats
  ): Effect.Effect<unknown, RunnerFailed> {
    this.#totals = { piece: position.piece, keys, bytes: nextImageBytes }
    const start = this.#start
    this.#peakBytes = Math.max(this.#peakBytes, nextImageBytes)
    if (start === null || !this.#isDue(position, nextImageBytes)) return Effect.void
    this.#start = null
    this.#peakBytes = nextImageBytes
    return Effect.andThen(this.#parts.run("startImage"), Deferred.succeed(start, position))
  }

  /** Waits while the log is too far ahead of the image that is being written. */
  keepBehind(position: Position): Effect.Effect<void> {
    if (position.bytes <= this.#mostLogBytes) return Effect.void
    const wait: Effect.Effect<void> = Effect.suspend(() => {
      this.#hasAdvanced.closeUnsafe()
      return position.bytes <= this.#mostLogBytes ? Effect.void : Effect.andThen(this.#hasAdvanced.await, wait)
    })
    return Effect.asVoid(Effect.timeoutOption(wait, longestWaitMs))
  }

  /** It begins with what an earlier owner may have left behind. */
  readonly writeImages: Effect.Effect<never, CommitError | RunnerFailed> = Effect.gen({ self: this }, function*() {
    while (true) {
      yield* this.#deleteUnused
      const position = yield* Deferred.await(this.#start = Deferred.makeUnsafe())
      yield* Effect.catchTag(this.#write(position), "StorageFull", ({ message }) =>
        Effect.all([
          Effect.logWarning(`the log of Redis' changes cannot be shortened: ${message}`),
          this.#parts.run("cancelImage"),
          this.#deleteUnused,
          Effect.sleep(retryMs)
        ]))
      yield* Effect.timeoutOption(this.#parts.room.shortage.await, trimDelayMs)
    }
  })

  #isDue({ bytes }: Position, nextImageBytes: number): boolean {
    const { leastLogBytes, room } = this.#parts
    if (nextImageBytes >= (room.limit?.bytes ?? Infinity)) return false
    const [logBytes, imageBytes] = [bytes - this.#image.logBytes, this.#image.bytes]
    const least = room.isLow ? leastLogBytes / 32 : leastLogBytes
    if (logBytes > 0 && nextImageBytes < this.#peakBytes / 2) return logBytes + imageBytes > least
    return logBytes > Math.max(least, room.isLow ? imageBytes / 4 : 2 * imageBytes)
  }

  readonly #write = Effect.fnUntraced(
    function*(this: ImageWriter, { bytes: logBytes, piece: upTo }: Position) {
      const written = { upTo, logBytes, pieces: 0, bytes: 0 }
      const pieces = yield* this.#writeSlices(written, "effects")
      const recencyPieces = yield* this.#writeSlices(written, "recency")
      const image: ImageRecord = { ...noImage, ...written, pieces, recencyPieces, totals: this.#totals }
      yield* this.#fence.set(imageKey, JSON.stringify(image))
      this.#image = image
    },
    Effect.ensuring(Effect.sync(() => this.#allowLog(Infinity)))
  )

  /** Returns the number of their pieces. */
  readonly #writeSlices = Effect.fnUntraced(function*(this: ImageWriter, image: Progress, kind: RecordKind) {
    const { leastLogBytes, pieceBytes, replayer, run } = this.#parts
    const { logBytes, pieces: earlier, upTo } = image
    const advance = (): void => this.#allowLog(logBytes + leastLogBytes / 2 + image.bytes / leadFactor)
    advance()
    for (let slice; (slice = yield* run("sliceImage", pieceBytes / 2, kind)) !== undefined;) {
      for (const piece of splitRecord(slice, pieceBytes)) {
        const key = imagePieceKey(upTo, ++image.pieces)
        yield* this.#fence.set(key, piece, [Guard.absent(key)])
        image.bytes += measurePiece(piece)
        release(piece)
        advance()
      }
      yield* paceWrite(slice.length / leadFactor, replayer.stats)
      release(slice)
    }
    return image.pieces - earlier
  })

  #allowLog(bytes: number): void {
    this.#mostLogBytes = bytes
    this.#hasAdvanced.openUnsafe()
  }

  /** Deletes unfinished and older images, and the log that the image replaces. */
  readonly #deleteUnused: Effect.Effect<void, CommitError> = Effect.gen({ self: this }, function*() {
    const { upTo } = this.#image
    yield* this.#fence.deleteRange(imagePieceKey(upTo + 1, 0), imagePieceKey(Number.MAX_SAFE_INTEGER, 0), imageStep)
    if (upTo === 0) return
    yield* this.#fence.deleteRange(imagePieceKey(0, 0), imagePieceKey(upTo, 0), imageStep)
    yield* this.#fence.deleteRange(logKey(0), logKey(upTo), logStep)
  })
}
