import { assert, it } from "@effect/vitest"
import { SnapshotArrival } from "../src/snapshots/SnapshotArrival.ts"

it("frees each piece once the next is asked for, and leaves the sender's bytes alone", async () => {
  const sent = Buffer.alloc(300_000, "snapshot")
  const pieces: Array<Uint8Array> = []
  const arrival = new SnapshotArrival(async (next) => {
    let text = ""
    for (let piece = await next(); piece !== null; piece = await next()) {
      text += new TextDecoder().decode(piece)
      pieces.push(piece)
    }
    return text
  })
  await arrival.append(sent)
  assert.strictEqual(await arrival.complete(() => false), "snapshot".repeat(37_500))
  assert.deepStrictEqual(pieces.map(({ buffer }) => buffer.byteLength), [0, 0, 0])
  assert.lengthOf(sent, 300_000)
})
