import { assert, describe, it } from "@effect/vitest"
import { type Letter, Outbox } from "../../src/http/protocol/Outbox.ts"

const turn = () => new Promise<void>((resolve) => void setImmediate(resolve))

/** Letters that record their delivery. */
const letters = () => {
  const ended: Array<number> = []
  return { ended, letter: (id: number): Letter => ({ deliver: () => void ended.push(id) }) }
}

describe("answers that are there at once", () => {
  it("are written together at the end of the turn", async () => {
    const { ended, letter } = letters()
    const outbox = new Outbox()
    for (let round = 0; round < 40; round++) {
      outbox.post(letter(1))
      outbox.post(letter(2))
      assert.deepStrictEqual(ended, [])
      await turn()
      assert.deepStrictEqual(ended.splice(0), [1, 2])
    }
  })

  it("are written at once while they come alone, and in batches again when several come", async () => {
    const { ended, letter } = letters()
    const outbox = new Outbox()
    let waited = 0
    for (let round = 0; round < 200; round++) {
      outbox.post(letter(1))
      if (ended.length === 0) waited++
      await turn()
      assert.deepStrictEqual(ended.splice(0), [1])
    }
    assert.isBelow(waited, 30)
    for (let round = 0; round < 16; round++) {
      outbox.post(letter(1))
      outbox.post(letter(2))
      await turn()
      assert.deepStrictEqual(ended.splice(0), [1, 2])
    }
    outbox.post(letter(1))
    assert.deepStrictEqual(ended, [])
    await turn()
  })

  it("wait for no more than fit a batch", async () => {
    const { ended, letter } = letters()
    const outbox = new Outbox()
    for (let id = 0; id < 40; id++) outbox.post(letter(id))
    assert.lengthOf(ended, 32)
    await turn()
    assert.deepStrictEqual(ended, Array.from({ length: 40 }, (_, id) => id))
  })
})
