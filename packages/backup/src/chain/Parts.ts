/**
 * A snapshot in a bucket: its bytes, cut into the objects `snapshots/<from>-<random>/<part>`. Only a record makes it
 * part of the chain. Each upload has a folder of its own, so an abandoned one is never mistaken for another.
 */
import { type BucketFailed, drawIncarnation, getU32, putU32 } from "@distkv/core/internal/backup"
import { Effect, Stream } from "effect"
import { crc32 } from "node:zlib"
import { type Chain, type ChainError, padded } from "./Chain.ts"
import type { Base } from "./Record.ts"

export const snapshotsPrefix = "snapshots/"

/** About the size of the entries in one record. */
export const objectBytes = 4 * 1024 * 1024
/** `fetch` copies a part several times, and what outlives a few collections is freed late. So parts are small. */
const partBytes = 1024 * 1024
/** So many requests of one transfer are in flight. */
export const concurrency = 3

export const partKey = (folder: string, part: number): string =>
  `${snapshotsPrefix}${folder}/${String(part).padStart(8, "0")}`

/** Each part begins with the CRC-32 of its other bytes. */
const checksumBytes = 4

const cutIntoParts = <E, R>(pieces: Stream.Stream<Uint8Array, E, R>): Stream.Stream<Uint8Array, E, R> =>
  Stream.suspend(() => {
    let held: Array<Uint8Array> = []
    let size = 0
    const take = (): ReadonlyArray<Uint8Array> => {
      const part = new Uint8Array(checksumBytes + size)
      held.reduce((at, piece) => (part.set(piece, at), at + piece.length), checksumBytes)
      putU32(part, 0, crc32(part.subarray(checksumBytes)))
      held = []
      size = 0
      return [part]
    }
    const add = (piece: Uint8Array): ReadonlyArray<Uint8Array> => {
      held.push(piece)
      size += piece.length
      return size < partBytes ? [] : take()
    }
    return Stream.concat(
      Stream.flatMap(pieces, (piece) => Stream.fromIterable(add(piece))),
      Stream.suspend(() => Stream.fromIterable(size === 0 ? [] : take()))
    )
  })

export const uploadParts = Effect.fnUntraced(function*<E, R>(
  { bucket }: Chain,
  from: number,
  pieces: Stream.Stream<Uint8Array, E, R>
): Effect.fn.Return<Omit<Base, "index" | "record">, E | BucketFailed, R> {
  const upload = { folder: `${padded(from)}-${yield* drawIncarnation}`, from, parts: 0, bytes: 0, checksum: 0 }
  yield* cutIntoParts(pieces).pipe(
    Stream.map((part) => {
      upload.bytes += part.length - checksumBytes
      upload.checksum = crc32(part.subarray(checksumBytes), upload.checksum)
      return bucket.create(partKey(upload.folder, upload.parts++), part)
    }),
    Stream.mapEffect((create) => create, { concurrency }),
    Stream.runDrain
  )
  return upload
})

/** The bytes of a snapshot. A part that is missing or damaged is named. */
export const readParts = (chain: Chain, base: Base): Stream.Stream<Uint8Array, ChainError> =>
  Stream.suspend(() => {
    let checksum = 0
    const read = (part: number): Effect.Effect<Uint8Array, ChainError> => {
      const key = partKey(base.folder, part)
      return Effect.flatMap(chain.bucket.read(key), (bytes) => {
        if (bytes === null) return Effect.fail(chain.unusable(key, "is missing"))
        const content = bytes.subarray(checksumBytes)
        return content.length > 0 && getU32(bytes, 0) === crc32(content)
          ? Effect.succeed(content)
          : Effect.fail(chain.unusable(key, "is damaged: its checksum is wrong"))
      })
    }
    const flaw = chain.unusable(snapshotsPrefix + base.folder, `is not the snapshot that record ${base.record} names`)
    return Stream.range(0, base.parts - 1).pipe(
      Stream.mapEffect(read, { concurrency }),
      Stream.tap((content) => Effect.sync(() => checksum = crc32(content, checksum))),
      Stream.concat(Stream.suspend(() => checksum === base.checksum ? Stream.empty : Stream.fail(flaw)))
    )
  })
