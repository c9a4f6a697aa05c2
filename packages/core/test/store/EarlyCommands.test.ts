import { assert, describe, it } from "@effect/vitest"
import { decodeCommand } from "../../src/store/Commands.ts"
import { EarlyCommands } from "../../src/store/EarlyCommands.ts"
import { put } from "../raft/Entries.ts"

describe("commands that were read early", () => {
  it("are not decoded again", () => {
    const early = new EarlyCommands()
    const read = [early.read(put(1, 2, "b")), early.read(put(1, 3, "c"))]
    assert.deepStrictEqual(early.take(put(1, 1, "a")), decodeCommand(put(1, 1, "a").record))
    assert.strictEqual(early.take(put(1, 2, "b")), read[0])
    assert.strictEqual(early.take(put(1, 3, "c")), read[1])
  })

  it("do not stand for the entries that have replaced theirs", () => {
    const early = new EarlyCommands()
    for (const entry of [put(1, 1, "old"), put(1, 2, "old"), put(2, 1, "a"), put(2, 2, "b")]) early.read(entry)
    assert.propertyVal(early.take(put(2, 1, "a")), "key", "a")
    assert.propertyVal(early.take(put(2, 2, "b")), "key", "b")
  })

  it("are kept only up to a limit, however long the backlog is", () => {
    const early = new EarlyCommands()
    const entries = Array.from({ length: 2000 }, (_, i) => put(1, i + 1, "k"))
    const read = entries.map((entry) => early.read(entry))
    assert.strictEqual(entries.filter((entry, i) => early.take(entry) === read[i]).length, 1024)
  })

  it("leave a flaw to applying", () => {
    const early = new EarlyCommands()
    const entry = put(1, 1, "k")
    const flawed = { ...entry, record: entry.record.subarray(0, -1) }
    assert.isNull(early.read(flawed))
    assert.throws(() => early.take(flawed), /not a command/)
  })
})
