/** Reading snapshots of etcd, sound and damaged. */
import { DistKv, DistKvLayer, SnapshotReader } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { gzipSync } from "node:zlib"
import { openBackup } from "../../../src/cli/offline/BackupFile.ts"
import { type EtcdSnapshotOptions, openEtcdSnapshot } from "../../../src/cli/offline/etcd/EtcdSnapshot.ts"
import { readSnapshot, recorded, saveFile, showEntry } from "./Snapshots.ts"

type Options = Partial<EtcdSnapshotOptions>

const sound = readSnapshot("etcd-3.5")
const pageBytes = 4096
const unchecked = { skipHashCheck: true }

const convertFile = Effect.fnUntraced(function*(file: string, options: Options = {}) {
  const snapshot = yield* openEtcdSnapshot(file, { skipHashCheck: false, refuse: () => Effect.void, ...options })
  const entries: Array<string> = []
  const reader = new SnapshotReader({
    header: () => undefined,
    row: (row) => void (row._tag === "Entry" && entries.push(showEntry(row.entry)))
  })
  for (let piece = yield* snapshot.next; piece !== null; piece = yield* snapshot.next) reader.push(piece)
  reader.end()
  return { ...snapshot, entries }
}, Effect.scoped)

const convert = (content: Uint8Array | string, options?: Options) =>
  Effect.scoped(Effect.flatMap(saveFile(content), (file) => convertFile(file, options)))

const refusal = (content: Uint8Array | string, options?: Options) =>
  Effect.map(Effect.flip(convert(content, options)), ({ message }) => message)

/** A copy of the sound snapshot with a change. */
const altered = (change: (bytes: Buffer) => unknown): Buffer => {
  const bytes = Buffer.from(sound)
  change(bytes)
  return bytes
}

/** The offsets of the root of the bucket `key`, which is a branch, and of its first leaf. */
const findPages = () => {
  const top = sound.readUInt32LE(32) * pageBytes
  const root = sound.readUInt32LE(sound.indexOf("key", top) + "key".length) * pageBytes
  assert.strictEqual(sound.readUInt16LE(root + 8), 1)
  return { top, root, leaf: sound.readUInt32LE(root + 24) * pageBytes }
}

describe("a snapshot of etcd", () => {
  const cases: ReadonlyArray<readonly [name: string, Options, revision?: number]> = [
    ["etcd-3.4", {}],
    ["etcd-3.5", {}],
    ["pages-1024", unchecked],
    ["pages-65536", unchecked],
    ["bumped", unchecked, recorded.revision + 1_000_000]
  ]
  for (const [name, options, revision = recorded.revision] of cases) {
    it.live(`gives the keys that etcd lists: ${name}`, () =>
      Effect.gen(function*() {
        const read = yield* convert(readSnapshot(name), options)
        assert.deepStrictEqual(read.entries, recorded.entries)
        assert.deepInclude(read, { revision, leased: 2, users: 2, roles: 1, hasBothPages: true })
      }))
  }

  it.live("is read in parts if its keys do not fit into the index", () =>
    Effect.gen(function*() {
      const read = yield* convert(sound, { indexBytes: 5000 })
      assert.deepStrictEqual([read.entries, read.leased], [recorded.entries, 2])
    }))

  it.live("is refused with all present keys that cannot be taken, from all parts", () =>
    Effect.gen(function*() {
      const named: Array<string> = []
      const refuse = (key: Buffer, reason: string) =>
        Effect.sync(() => void named.push(`${key.toString("latin1", 0, 9)}: ${reason}`))
      assert.match(yield* refusal(readSnapshot("refused"), { refuse, indexBytes: 9000 }), /has 3 keys that distkv/u)
      assert.deepStrictEqual(named, [
        "binary\xff\n: the key is not UTF-8",
        "too-large: the value has 1572865 bytes; at most 1572864",
        "xxxxxxxxx: the key has 1025 bytes; at most 1024"
      ])
    }))

  it.live("is read by its other meta page if one is damaged", () =>
    Effect.gen(function*() {
      for (const at of [16, 24, pageBytes + 40]) {
        const read = yield* convert(altered((bytes) => bytes[at]! ^= 1), unchecked)
        assert.deepStrictEqual([read.entries, read.hasBothPages], [recorded.entries, false])
      }
    }))

  it.live("is read by its newer meta page, whichever that is", () =>
    Effect.gen(function*() {
      // The older one is that of the empty database, before the copy.
      const bytes = readSnapshot("pages-1024")
      const swapped = Buffer.concat([bytes.subarray(1024, 2048), bytes.subarray(0, 1024), bytes.subarray(2048)])
      assert.deepStrictEqual((yield* convert(swapped, unchecked)).entries, recorded.entries)
    }))

  it.live("is refused if it is altered, cut or without a checksum", () =>
    Effect.gen(function*() {
      const files: ReadonlyArray<readonly [Uint8Array, RegExp]> = [
        [altered((bytes) => bytes[2_000_000]! ^= 1), /is damaged: its SHA-256 is wrong\. Save another/u],
        [sound.subarray(0, 50), /cut off within its header/u],
        [sound.subarray(0, 10 * pageBytes + 32), /cut off after 40992 of \d+ bytes/u],
        [sound.subarray(0, -1), /ends with 31 bytes/u],
        [Buffer.concat([sound, Buffer.from("\n")]), /ends with 33 bytes/u],
        [sound.subarray(0, -32), /has no SHA-256 .* member\/snap\/db .* --skip-hash-check$/u]
      ]
      for (const [content, words] of files) assert.match(yield* refusal(content), words)
    }))

  it.live("is refused if its tree is damaged, also without the checksum", () =>
    Effect.gen(function*() {
      const { leaf, root } = findPages()
      const record = leaf + 16 + sound.readUInt32LE(leaf + 20)
      const changes: ReadonlyArray<readonly [at: number, value: number, RegExp]> = [
        [root + 24, root / pageBytes, /page \d+ is used twice/u],
        [root + 24, 1e6, /page 1000000, which is no page of data/u],
        [leaf, 7, /has the number of another page/u],
        [leaf + 8, 0x1_0010, /is not part of a tree/u],
        [leaf + 8, 0xffff_0002, /has too many elements/u],
        [leaf + 12, 0xffff_ffff, /is used twice|no page of data/u],
        [leaf + 28, 0xffff_0000, /reaches beyond it/u],
        [record + 8, 0, /is not a revision/u],
        [record + 9, 0xff, /out of order/u],
        [record, 0xff, /too high for distkv/u],
        [record + 4, 0x0100_0000, /has invalid revisions/u],
        [record + 17, 0xffff_ff0a, /in the record at byte/u]
      ]
      for (const [at, value, words] of changes) {
        assert.match(yield* refusal(altered((bytes) => bytes.writeUInt32LE(value, at)), unchecked), words)
      }
    }))

  it.live("gives its keys or a clear error, whichever byte of a page's table is damaged", () =>
    Effect.gen(function*() {
      const file = yield* saveFile(sound)
      const descriptor = yield* Effect.acquireRelease(
        Effect.sync(() => fs.openSync(file, "r+")),
        (open) => Effect.sync(() => fs.closeSync(open))
      )
      for (const page of Object.values(findPages())) {
        for (let at = page + 8; at < page + 32; at++) {
          fs.writeSync(descriptor, Buffer.of(sound[at]! ^ 0x90), 0, 1, at)
          const message = yield* openEtcdSnapshot(file, { ...unchecked, refuse: () => Effect.void }).pipe(
            Effect.match({ onFailure: (error) => error.message, onSuccess: () => "" }),
            Effect.scoped
          )
          assert.match(message, /^$|is damaged|is not a snapshot of etcd/u, `byte ${at}`)
          fs.writeSync(descriptor, sound, at, 1, at)
        }
      }
    }))

  it.live("is told from other files", () =>
    Effect.gen(function*() {
      const backup = yield* Stream.runCollect((yield* DistKv).snapshot({ timeout: "60 seconds" }))
      const { top } = findPages()
      const files: ReadonlyArray<readonly [Uint8Array | string, RegExp]> = [
        ["", /is not a snapshot of etcd: it is empty$/u],
        [gzipSync(sound), /with gzip\b.* gunzip$/u],
        ["{}\n", /it is a text file$/u],
        [new Uint8Array(3 * pageBytes), /is not a snapshot of etcd$/u],
        [Buffer.concat(backup), /a backup made by distkv\. Restore it without --from-etcd$/u],
        [altered((bytes) => bytes.write("kez", bytes.indexOf("key", top))).subarray(0, -32), /of another program$/u],
        [Buffer.from(sound.subarray(0, 2 * pageBytes)).swap32(), /big-endian/u]
      ]
      for (const [content, words] of files) assert.match(yield* refusal(content), words)
      const file = yield* saveFile(sound)
      assert.match((yield* Effect.flip(convertFile(path.dirname(file)))).message, /is a directory/u)
      assert.match((yield* Effect.flip(convertFile(`${file}x`))).message, /cannot be read: ENOENT/u)
      assert.match((yield* Effect.flip(Effect.flatten(openBackup(file)))).message, /add --from-etcd$/u)
    }).pipe(Effect.provide(DistKvLayer.memory)))
})
