import type { Entry, HistoryEvent, Key, PreviousEntry, Revision } from "@distkv/core"
import type { LeaseId } from "@distkv/core"
import { StorageFailed } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { crc32 } from "node:zlib"
import { smallRow } from "../src/lmdb/SmallRow.ts"
import { HistoryBlock } from "../src/tables/HistoryBlock.ts"
import { BlockWriter, elsewhere, kept, type Replaced } from "../src/tables/HistoryBlocks.ts"
import { type FindValue, isLarge } from "../src/tables/LargeValues.ts"
import { RowArena } from "../src/tables/RowArena.ts"
import { decodeRowUnsafe } from "../src/tables/StateRows.ts"

const entry: Entry = {
  key: "clé/1" as Key,
  value: Uint8Array.of(0, 1, 254, 255),
  createRevision: 3 as Revision,
  modRevision: 2 ** 40 + 5 as Revision,
  version: 4,
  leaseId: 9 as LeaseId
}

const { createRevision, leaseId, modRevision, version } = entry
const previous: PreviousEntry = { createRevision, modRevision, version, leaseId }

const events: ReadonlyArray<HistoryEvent> = [
  { revision: 7 as Revision, position: 0, key: entry.key, entry, previous: null, historyBytes: 10 },
  {
    revision: 7 as Revision,
    position: 1,
    key: "b" as Key,
    entry: null,
    previous,
    historyBytes: 20
  },
  {
    revision: 9 as Revision,
    position: 0,
    key: entry.key,
    entry,
    previous: { ...previous, leaseId: null },
    historyBytes: 30
  }
]

const checksumOf = ({ value }: Entry): number | null => isLarge(value) ? crc32(value) : null

const blockOf = (some: ReadonlyArray<HistoryEvent>): readonly [key: Buffer, block: Buffer] => {
  const blocks: Array<readonly [Buffer, Buffer]> = []
  const writer = new BlockWriter((key, block) => blocks.push([key, block]))
  for (const event of some) writer.add(event, event.entry === null ? null : checksumOf(event.entry))
  writer.flush()
  return blocks[0]!
}

const rowOf = (entry: Entry): readonly [key: Buffer, row: Buffer] => {
  const rows: Array<readonly [Buffer, Buffer]> = []
  new RowArena().row(entry, checksumOf(entry), (key, row) => rows.push([key, row]))
  return rows[0]!
}

/** All variants with one flipped bit. */
function* flips(bytes: Buffer): Generator<Buffer> {
  for (let bit = 0; bit < bytes.length * 8; bit++) {
    const flipped = Buffer.from(bytes)
    flipped[bit >> 3] = flipped[bit >> 3]! ^ (1 << (bit & 7))
    yield flipped
  }
}

/** All proper prefixes. */
function* cuts(bytes: Buffer): Generator<Buffer> {
  for (let length = 0; length < bytes.length; length++) yield Buffer.from(bytes.subarray(0, length))
}

/** Decodes a row. `value` is the row of its large value, or null to read the metadata alone. */
const decode = (key: Buffer, row: Buffer, value: Buffer | null | undefined) =>
  decodeRowUnsafe(entry.key, key, row, row.length, value === null ? null : () => value)

const inline = entry
const timed: Entry = { ...entry, leaseId: null, ttl: 2 ** 33 + 1 }
const large: Entry = { ...entry, value: Uint8Array.from({ length: 1025 }, (_, i) => i) }
const valueRow = Buffer.from(large.value)

describe("a row of the state", () => {
  it("returns the written entry, with or without its value, which may be inline or large", () => {
    assert.deepStrictEqual(decode(...rowOf(inline), undefined), inline)
    assert.deepStrictEqual(decode(...rowOf(timed), undefined), timed)
    assert.deepStrictEqual(decode(...rowOf(large), valueRow), large)
    for (const one of [inline, large]) {
      assert.deepStrictEqual(decode(...rowOf(one), null), { ...one, value: new Uint8Array(0) })
    }
  })

  it("is refused with any bit flipped, also in its key, and if it is truncated", () => {
    for (const one of [inline, large]) {
      const [key, row] = rowOf(one)
      for (const value of [valueRow, null]) {
        for (const bad of [...flips(row), ...cuts(row)]) assert.throws(() => decode(key, bad, value), StorageFailed)
        for (const bad of flips(key)) assert.throws(() => decode(bad, row, value), StorageFailed)
      }
    }
  })

  it("is refused if its large value has any bit flipped, is too short or too long, or is missing", () => {
    const [key, row] = rowOf(large)
    const tooLong = Buffer.concat([valueRow, Buffer.alloc(1)])
    for (const bad of [...flips(valueRow), ...cuts(valueRow), tooLong, undefined]) {
      assert.throws(() => decode(key, row, bad), StorageFailed)
    }
  })
})

describe("a block of the history", () => {
  const nothing = () => undefined
  const findEventUnsafe = (key: Buffer, bytes: Buffer, revision: Revision, findValue: FindValue) => {
    const block = new HistoryBlock(key, bytes)
    const place = block.seekRevision(revision)
    return place < block.length ? block.event(place, findValue) : undefined
  }

  // fails-with: blocks-forget-expiries
  it("keeps times to live, and tells an expiry from a deletion", () => {
    const some: ReadonlyArray<HistoryEvent> = [
      { ...events[0]!, entry: timed },
      { ...events[1]!, previous: { ...previous, leaseId: null, ttl: 1 }, expired: true }
    ]
    const blocks: Array<HistoryBlock> = []
    const writer = new BlockWriter((key, block) => blocks.push(new HistoryBlock(key, block)), 0)
    for (const event of some) writer.add(event, null, elsewhere)
    writer.flush()
    assert.deepStrictEqual(some.map((_, i) => blocks[0]!.event(i, nothing)), some)
  })

  it("returns the first event at or after a revision", () => {
    const [key, block] = blockOf(events)
    const find = (revision: number) => findEventUnsafe(key, block, revision as Revision, nothing)
    assert.deepStrictEqual(find(0), events[0])
    assert.deepStrictEqual(find(7), events[0])
    assert.deepStrictEqual(find(8), events[2])
    assert.isUndefined(find(10))
  })

  it("is refused with any bit flipped, also in its key, and if it is truncated", () => {
    const [key, block] = blockOf(events)
    for (const bad of [...flips(block), ...cuts(block)]) {
      assert.throws(() => findEventUnsafe(key, bad, 0 as Revision, nothing), StorageFailed)
    }
    for (const bad of flips(key)) {
      assert.throws(() => findEventUnsafe(bad, block, 0 as Revision, nothing), StorageFailed)
    }
  })

  it("returns how replaced values are kept, and is refused with any bit flipped", () => {
    const value = Buffer.from("the value before")
    const given: ReadonlyArray<readonly [Replaced, Revision | undefined]> = [
      [elsewhere, 5 as Revision],
      [{ kept: kept.inline, value: Uint8Array.from(value), length: value.length, checksum: 0 }, undefined],
      [{ kept: kept.large, value: new Uint8Array(0), length: 5000, checksum: 77 }, 6 as Revision]
    ]
    const blocks: Array<readonly [Buffer, Buffer]> = []
    const writer = new BlockWriter((key, block) => blocks.push([key, block]), 1000)
    for (const [i, [replaced, before]] of given.entries()) writer.add(events[i]!, null, replaced, before)
    writer.flush()
    const [key, bytes] = blocks[0]!
    const block = new HistoryBlock(key, bytes)
    assert.deepStrictEqual<unknown>(given.map((_, i) => [block.replaced(i), block.before(i)]), given)
    assert.deepStrictEqual(given.map((_, i) => block.event(i, nothing)), events.slice(0, 3))
    assert.strictEqual(block.bytesBefore(0), 1000)
    assert.strictEqual(block.bytesBefore(3), writer.bytes)
    for (const bad of [...flips(bytes), ...cuts(bytes)]) assert.throws(() => new HistoryBlock(key, bad), StorageFailed)
  })

  it("refers to few large values, replaced ones included, because a snapshot reads them in one turn", () => {
    for (const how of [kept.large, kept.elsewhereLarge]) {
      let blocks = 0
      const writer = new BlockWriter(() => blocks++, 0)
      const replaced: Replaced = { kept: how, value: new Uint8Array(0), length: 600_000, checksum: 0 }
      for (let i = 0; i < 10; i++) writer.add({ ...events[1]!, revision: 10 + i as Revision }, null, replaced)
      writer.flush()
      assert.strictEqual(blocks, 5)
    }
  })

  it("checks large values, which it does not contain", () => {
    const [first, second, third] = events
    const [key, block] = blockOf([{ ...first!, entry: large }, second!, { ...third!, entry: large }])
    assert.isBelow(block.length, 400)
    const find = (revision: number, value: Buffer | undefined) =>
      findEventUnsafe(key, block, revision as Revision, (keyBytes, setAt) => {
        assert.deepStrictEqual([keyBytes.toString(), setAt], [large.key, large.modRevision])
        return value
      })
    assert.deepStrictEqual(find(7, valueRow), { ...first!, entry: large })
    assert.deepStrictEqual(find(8, valueRow), { ...third!, entry: large })
    for (const bad of [undefined, valueRow.subarray(1), Buffer.from(valueRow).fill(1, 9, 10)]) {
      assert.throws(() => find(7, bad), /event of key "clé\/1" at revision 1099511627781 is damaged/)
    }
  })
})

it("rows and blocks have their keys in UTF-8, whether these are short or long", () => {
  const texts = ["k", "k".repeat(48), "k".repeat(49), "é", "😀/\u007f", "é".repeat(49)]
  for (const key of texts as Array<Key>) {
    const one: Entry = { ...entry, key }
    const [keyBytes, row] = rowOf(one)
    assert.deepStrictEqual(keyBytes, Buffer.from(key))
    assert.deepStrictEqual(decodeRowUnsafe(key, keyBytes, row, row.length, () => undefined), one)
    const event: HistoryEvent = { ...events[0]!, key, entry: one }
    assert.deepStrictEqual(new HistoryBlock(...blockOf([event])).event(0, () => undefined), event)
  }
})

describe("a small row", () => {
  const row = smallRow("name", Schema.Struct({ text: Schema.String, number: Schema.Int }))

  it("returns what was written", () => {
    const value = { text: 'é\u0000"', number: -1 }
    assert.deepStrictEqual(row.decodeUnsafe(row.encode(value)), value)
  })

  it("is refused with any bit flipped, if it is truncated, and under another name", () => {
    const bytes = row.encode({ text: "text", number: 7 })
    for (const bad of [...flips(bytes), ...cuts(bytes)]) assert.throws(() => row.decodeUnsafe(bad), StorageFailed)
    const other = smallRow("other", Schema.Struct({ text: Schema.String, number: Schema.Int }))
    assert.throws(() => other.decodeUnsafe(bytes), StorageFailed)
  })
})
