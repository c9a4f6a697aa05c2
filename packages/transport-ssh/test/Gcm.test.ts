import { assert, describe, it } from "vitest"
import { prepareCiphers } from "../src/wire/Gcm.ts"

describe("prepared ciphers", () => {
  it("have each nonce once and in order, and only its last eight bytes count", () => {
    const next = prepareCiphers(Buffer.from("01020304ffffffffffffff00", "hex"), (nonce) => Buffer.from(nonce))
    for (let i = 0n; i < 1000n; i++) {
      const count = BigInt.asUintN(64, 0xffffffffffffff00n + i)
      assert.strictEqual(next().toString("hex"), `01020304${count.toString(16).padStart(16, "0")}`)
    }
  })

  it("are few for a short connection, and at most 32 ahead for a long one", () => {
    let made = 0
    const next = prepareCiphers(Buffer.alloc(12), () => made++)
    const ahead = Array.from({ length: 1000 }, () => -next() + made)
    assert.strictEqual(Math.max(...ahead.slice(0, 8)), 2)
    assert.strictEqual(Math.max(...ahead), 32)
  })
})
