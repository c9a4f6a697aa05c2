import { isKey } from "@distkv/core"
import { describe, expect, it } from "vitest"
import { decodeKey, roundUp, selectKeys } from "../../../src/etcd/kv/Keys.ts"

const bytes = (...parts: ReadonlyArray<string | ReadonlyArray<number>>): Buffer =>
  Buffer.concat(parts.map((part) => Buffer.from(part)))

const long = "k".repeat(1024)

describe("etcd's keys", () => {
  it("are absent unless they are UTF-8 of 1 to 1,024 bytes", () => {
    for (const key of ["a", "\0", "\ufeffa", "\ufffd", long]) expect(decodeKey(bytes(key))).toBe(key)
    for (
      const other of [bytes(), bytes([0xff]), bytes([0xed, 0xa0, 0x80]), bytes("\ufffd", [0xc3]), bytes(long, "k")]
    ) {
      expect(decodeKey(other)).toBeNull()
    }
  })

  it("select one key, a range, all from a key on, or nothing", () => {
    expect(selectKeys(bytes("a"), bytes())).toEqual({ key: "a" })
    expect(selectKeys(bytes("a"), bytes("b"))).toEqual({ from: "a", to: "b" })
    expect(selectKeys(bytes("a"), bytes("\0"))).toEqual({ from: "a" })
    expect(selectKeys(bytes("a"), bytes([0xff]))).toEqual({ from: "a" })
    expect(selectKeys(bytes("¿"), bytes([0xc2, 0xc0]))).toEqual({ from: "¿", to: "À" })
    expect(selectKeys(bytes(long, "\0"), bytes("l"))).toEqual({ from: `${long.slice(1)}l`, to: "l" })
    expect(selectKeys(bytes("a"), bytes("a"))).toBeNull()
    expect(selectKeys(bytes("b"), bytes("a"))).toBeNull()
    expect(selectKeys(bytes([0xff]), bytes("\0"))).toBeNull()
    expect(selectKeys(bytes("a", [0xfe]), bytes("a", [0xff]))).toBeNull()
  })

  it("are on the same side of a bound and of the rounded one", () => {
    const characters = [..."\0a\x7f\x80¿À\u07ff\u0800\ud7ff\ue000\ufffd\uffff\u{10000}\u{10ffff}"]
    const edges = [0, 0x61, 0x7f, 0x80, 0x9f, 0xa0, 0xbf, 0xc0, 0xc2, 0xdf, 0xe0, 0xed, 0xef, 0xf0, 0xf4, 0xff]
    const tails = ["", ...characters].flatMap((a) => ["", ...characters].map((b) => a + b))
    const ends = edges.flatMap((a) => [[a], ...edges.flatMap((b) => [[a, b], [a, b, 0x80], [a, b, 0xbf, 0xc0]])])
    for (const stem of ["", "\u{10ffff}", long.slice(2)]) {
      const keys = [...tails.map((tail) => stem + tail), "l", `${stem.slice(1)}l`].filter(isKey).map((key) =>
        bytes(key)
      )
      const wrong = ends.filter((end) => {
        const bound = bytes(stem, end)
        const rounded = roundUp(bound)
        const roundedBytes = rounded === null ? bytes([0xff]) : bytes(rounded)
        return (rounded !== null && !isKey(rounded)) ||
          keys.some((key) => key.compare(bound) < 0 !== key.compare(roundedBytes) < 0)
      })
      expect(wrong).toEqual([])
    }
  })
})
