import { assert, it } from "vitest"
import { mask, unmask } from "../src/bundled/Masks.ts"

const key = Uint8Array.of(0x81, 0x02, 0xf3, 0x44)
const makeBytes = (): Buffer => Buffer.from(Uint8Array.from({ length: 32 }, (_, i) => 37 * i).buffer)

it("masks each byte as RFC 6455 says, at any place and length, and changes no other byte", () => {
  for (let offset = 0; offset < 8; offset++) {
    for (let length = 0; length < 20; length++) {
      const source = makeBytes().subarray(offset, offset + length)
      const expected = makeBytes()
      expected.set(source.map((byte, i) => byte ^ key[i % 4]!), offset)
      const [unmasked, inPlace, copied] = [makeBytes(), makeBytes(), makeBytes().fill(0, offset, offset + length)]
      const own = inPlace.subarray(offset, offset + length)
      unmask(unmasked.subarray(offset, offset + length), key)
      mask(own, key, own, 0, length)
      mask(source, key, copied, offset, length)
      assert.deepStrictEqual([unmasked, inPlace, copied], [expected, expected, expected], `${length} at ${offset}`)
      assert.deepStrictEqual(source, makeBytes().subarray(offset, offset + length))
    }
  }
})
