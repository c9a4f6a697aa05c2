import { expect, it } from "vitest"
import { getU64 } from "../src/io/U64.ts"

it.each([0, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 32 + 2 ** 31, 2 ** 53 - 1])("reads %i", (value) => {
  const bytes = Buffer.alloc(9)
  bytes.writeBigUInt64LE(BigInt(value), 1)
  expect(getU64(bytes, 1)).toBe(value)
})
