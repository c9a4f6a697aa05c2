import { assert, describe, it } from "@effect/vitest"
import { captureText } from "../../src/domain/calls/Capture.ts"

describe("texts that share buffers", () => {
  it("keep all their bytes, wherever a buffer ends", () => {
    const texts = Array.from({ length: 1500 }, (_, i) => ["a", "é", "€", "😀"][i % 4]!.repeat(i % 701))
    const encoder = new TextEncoder()
    const wrong = texts.map(captureText).filter((bytes, i) => Buffer.compare(bytes, encoder.encode(texts[i])) !== 0)
    assert.lengthOf(wrong, 0)
  })
})
