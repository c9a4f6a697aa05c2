import type { Incarnation, LogIndex, Term } from "@distkv/core"
import { createHash } from "node:crypto"
import { assert, it } from "vitest"
import { encodeFrame, frameSize, type Step } from "../../src/log/segments/Frame.ts"
import { hardState } from "../directories.ts"
import { entryWith } from "./LogModel.ts"

const stamp = { sequence: 2 ** 40 + 3, incarnation: "0123456789abcdef".repeat(2) as Incarnation, seed: 0xfedc_ba98 }
const step: Step = {
  hardState: hardState(7, "n2"),
  base: { term: 6 as Term, index: 2 ** 33 as LogIndex },
  reset: true,
  entries: [9001, 5, 300, 20_002, 50_003].map((bytes, i) => entryWith(7, 2 ** 33 + 1 + i, i, bytes))
}

it("a frame has the bytes that 0.6.0 writes, and takes large records without a copy", () => {
  const pieces = encodeFrame(Buffer.alloc(frameSize(step), 255), step, stamp)
  const frame = Buffer.concat(pieces)
  assert.lengthOf(frame, frameSize(step))
  assert.strictEqual(createHash("sha256").update(frame).digest("hex").slice(0, 32), "9125559aedacbe8f537c02182c8e7722")
  assert.deepStrictEqual(step.entries.map(({ record }) => pieces.includes(record)), [true, false, false, true, true])
})
