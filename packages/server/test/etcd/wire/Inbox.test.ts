import { assert, describe, it } from "@effect/vitest"
import { Inbox } from "../../../src/etcd/calls/Inbox.ts"
import { Outbox, pieceBytes } from "../../../src/etcd/calls/Outbox.ts"
import { Status, statuses } from "../../../src/etcd/calls/Status.ts"
import type { Wire } from "../../../src/etcd/calls/Wire.ts"
import { encode } from "../../../src/etcd/wire/Encode.ts"
import { frame } from "../../../src/etcd/wire/Framing.ts"

describe("the bytes of a request", () => {
  const requests = [{ key: "a" }, {}, { key: "b", value: Buffer.alloc(300, 7) }, {}]
  const bytes = Buffer.concat(requests.map((request) => frame("PutRequest", request)))

  it.each([true, false])("give the same messages however they are cut (read at once: %s)", (isEager) => {
    for (let size = 1; size <= bytes.length; size++) {
      const inbox = new Inbox()
      const found: Array<unknown> = []
      const read = () => {
        for (let one = inbox.take(1000); one !== null; one = inbox.take(1000)) found.push(one)
      }
      for (let at = 0; at < bytes.length; at += size) {
        inbox.add(bytes.subarray(at, at + size))
        if (isEager) read()
      }
      read()
      assert.deepStrictEqual(found, requests.map((request) => encode("PutRequest", request)))
      assert.deepStrictEqual([inbox.isEmpty, inbox.held], [true, 0])
    }
  })

  it("count as a whole message from its prefix on, and are refused by it", () => {
    const take = (prefix: ReadonlyArray<number>) => {
      const inbox = new Inbox()
      inbox.add(Uint8Array.from(prefix))
      const taken = inbox.take(1000)
      return taken instanceof Status ? taken.kind : inbox.held
    }
    assert.strictEqual(take([0, 0, 0, 3, 232]), 1000)
    assert.strictEqual(take([0, 0, 0, 3, 233]), "ResourceExhausted")
    assert.strictEqual(take([0, 255, 255, 255, 255]), "ResourceExhausted")
    assert.strictEqual(take([1, 0, 0, 0, 1]), "Unimplemented")
  })
})

describe("the bytes of a response", () => {
  it("are written in pieces, each after the one before was taken, and the status comes last", () => {
    const [written, waiting]: [Array<Uint8Array>, Array<() => void>] = [[], []]
    let ended: Status | undefined
    const wire: Pick<Wire, "write" | "end"> = {
      write: (bytes, taken) => {
        written.push(bytes)
        waiting.push(taken)
      },
      end: (status, last) => {
        written.push(last!)
        ended = status
      }
    }
    const parts = [Buffer.alloc(10, 1), Buffer.alloc(20, 2), Buffer.alloc(2 * pieceBytes + 5, 3), Buffer.alloc(1, 4)]
    const outbox = new Outbox(wire as Wire, () => undefined)
    for (const part of parts) outbox.add(part)
    outbox.end(statuses.ok)
    while (ended === undefined) {
      assert.lengthOf(waiting, 1)
      waiting.pop()!()
    }
    assert.deepStrictEqual(written.map(({ length }) => length), [30, pieceBytes, pieceBytes, 6])
    assert.isTrue(Buffer.concat(written).equals(Buffer.concat(parts)))
  })
})
