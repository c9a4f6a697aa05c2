import { describe, expect, it } from "vitest"
import { checkRecord, checkScan, type Found, keyOf, type Records, scatter, valueOf } from "./programs/Records.ts"

const records: Records = { prefix: "users/", count: 200, bytes: 100, strides: [10] }

const list = (of: Records): Array<Found> =>
  Array.from({ length: of.count }, (_, n) => ({ key: keyOf(of, n), value: valueOf(of, n) }))
    .sort((a, b) => a.key < b.key ? -1 : 1)

const all = list(records)
const first = all[0]!
const withValue = (value: Uint8Array): Array<Found> => all.with(0, { ...first, value })

describe("the check of a large store", () => {
  it("accepts the right records", async () => {
    await expect(checkScan(records, all)).resolves.toBeUndefined()
  })

  it.each([
    ["a missing record", all.slice(1), "199 records instead of 200"],
    ["a repeated record", all.with(1, first), "came after"],
    ["an invented record", list({ ...records, count: 201 }), "should not exist"],
    ["a lost overwrite", list({ ...records, strides: [] }), "wrong value"],
    ["another record's value", withValue(all[1]!.value), "wrong value"],
    ["a short value", withValue(first.value.subarray(0, 99)), "wrong value"],
    ["a changed bit", withValue(first.value.with(99, first.value[99]! ^ 1)), "wrong value"]
  ])("finds %s", async (_, entries, message) => {
    await expect(checkScan(records, entries)).rejects.toThrow(message)
  })

  it("finds a deletion of too little or too much", async () => {
    const left = { ...records, isOrdered: true, deleted: "0" }
    await checkScan(left, list(left).slice(20))
    await expect(checkScan(left, list(left).slice(19))).rejects.toThrow("should not exist")
    await expect(checkScan(left, list(left).slice(21))).rejects.toThrow("179 records instead of 180")
  })

  it("finds a get that returns nothing", () => {
    expect(() => checkRecord(records, 7, null)).toThrow("is missing")
  })

  it("visits each record once", () => {
    expect(new Set(all.map((_, n) => scatter(n, 200))).size).toBe(200)
  })
})
