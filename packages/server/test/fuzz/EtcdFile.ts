/** Fuzzes the reading of etcd's snapshots. A real one is too large to mutate, so the seed has pages of 256 bytes. */
import { ftruncateSync, mkdtempSync, openSync, rmSync, writeSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { hashFnv, UnusableFile } from "../../src/cli/offline/etcd/BoltFile.ts"
import { inspectEtcdFile } from "../../src/cli/offline/etcd/EtcdFile.ts"
import { findFlaw, findKeys, type KeyPart, readEntry } from "../../src/cli/offline/etcd/EtcdKeys.ts"
import { encode } from "../../src/etcd/wire/Encode.ts"

const pageBytes = 256

/** Its name is removed at once, since the fuzzer may end the process at any time. */
const openScratch = (): number => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-fuzz-"))
  const descriptor = openSync(join(folder, "etcd.db"), "w+")
  rmSync(folder, { recursive: true })
  return descriptor
}

const scratch = openScratch()

const finish = <A>(steps: Iterator<void, A>): A => {
  let step = steps.next()
  while (step.done !== true) step = steps.next()
  return step.value
}

export const fuzz = (input: Buffer): boolean => {
  const bytes = Buffer.from(input)
  for (const meta of [bytes, bytes.subarray(pageBytes)]) {
    if (meta.length >= 80) meta.writeBigUInt64LE(hashFnv(meta.subarray(16, 72)), 72)
  }
  ftruncateSync(scratch, writeSync(scratch, bytes, 0, bytes.length, 0))
  try {
    // The first byte belongs to a page's id, which is not read for a meta page.
    const { bolt, records } = finish(inspectEtcdFile(scratch, bytes[0] !== 1))
    for (let from: string | null = ""; from !== null;) {
      const part: KeyPart = finish(findKeys(bolt, records, from, 300))
      for (const [name, record] of part.records) {
        if (findFlaw(Buffer.from(name, "latin1"), record) === null) readEntry(bolt, name, record)
      }
      from = part.next
    }
    return true
  } catch (thrown) {
    if (thrown instanceof UnusableFile) return false
    throw thrown
  }
}

const words = (...numbers: ReadonlyArray<number>): Buffer => Buffer.from(Uint32Array.from(numbers).buffer)

const makeLeaf = (id: number, rows: ReadonlyArray<readonly [string, Buffer]>, flags = 0, overflow = 0): Buffer => {
  let at = 16 * rows.length
  const table = rows.map(([key, value], i) => {
    const element = words(flags, at - 16 * i, key.length, value.length)
    at += key.length + value.length
    return element
  })
  const contents = rows.flatMap(([key, value]) => [Buffer.from(key), value])
  return Buffer.concat([words(id, 0, 2 | rows.length << 16, overflow), ...table, ...contents])
}

const nameRevision = (revision: number): string => `${"\0".repeat(7)}${String.fromCharCode(revision)}_${"\0".repeat(8)}`

const makeRecord = (revision: number, key: string, suffix = ""): readonly [string, Buffer] => [
  nameRevision(revision) + suffix,
  encode("KeyValue", { key: Buffer.from(key), create_revision: 2, mod_revision: revision, version: 1 })
]

export const listSeeds = (): ReadonlyArray<Uint8Array> => {
  const meta = (id: number) => words(id, 0, 4, 0, 0xed0c_daed, 2, pageBytes, 0, 2, 0, 0, 0, 0, 0, 7, 0, id, 0)
  const inline = (key: string, value: string) =>
    Buffer.concat([words(0, 0, 0, 0), makeLeaf(0, [[key, Buffer.from(value)]])])
  const settings = inline("finishedCompactRev", nameRevision(2))
  const pages = [
    meta(0),
    meta(1),
    makeLeaf(2, [["authUsers", inline("u", "")], ["key", words(3, 0, 0, 0)], ["meta", settings]], 1),
    words(3, 0, 1 | 2 << 16, 0, 0, 0, 4, 0, 0, 0, 5, 0),
    makeLeaf(4, [makeRecord(2, "a"), makeRecord(3, "b"), makeRecord(4, "c")]),
    makeLeaf(5, [makeRecord(5, "a", "t"), makeRecord(6, "d")], 0, 1)
  ]
  const file = Buffer.alloc(7 * pageBytes)
  for (const [id, page] of pages.entries()) page.copy(file, id * pageBytes)
  return [file]
}
