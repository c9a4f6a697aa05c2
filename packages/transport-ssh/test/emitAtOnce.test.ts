import { once } from "node:events"
import { Readable } from "node:stream"
import { setImmediate as nextTurn } from "node:timers/promises"
import { assert, describe, it } from "vitest"
import { emitAtOnce } from "../src/wire/emitAtOnce.ts"

const makeFlowing = async () => {
  const stream = new Readable({ read: () => undefined, highWaterMark: 2 })
  const received: Array<string> = []
  emitAtOnce(stream)
  stream.on("data", (chunk: Buffer) => received.push(String(chunk)))
  await nextTurn()
  return { stream, received, push: (text: string) => stream.push(Buffer.from(text)) }
}

describe("a stream that emits at once", () => {
  it("holds its source back while it is paused, and keeps the order afterwards", async () => {
    const { push, received, stream } = await makeFlowing()
    assert.isTrue(push("a"))
    stream.pause()
    assert.isFalse(push("bb"))
    assert.deepStrictEqual(received, ["a"])
    stream.resume()
    push("c")
    stream.push(null)
    await once(stream, "end")
    assert.strictEqual(received.join(""), "abbc")
  })

  it("emits nothing after its end", async () => {
    const { push, received, stream } = await makeFlowing()
    const failed = once(stream, "error")
    stream.push(null)
    push("a")
    assert.isEmpty(received)
    await failed
  })
})
