/** Scans among keys that were deleted since the last checkpoint. */
import { assert, describe, it } from "@effect/vitest"
import { vi } from "vitest"
import type { Key } from "../../src/domain/Entry.ts"
import type { Scan } from "../../src/ports/StateStore.ts"
import { EventList } from "../../src/store/keys/EventList.ts"
import { rowWork } from "../../src/store/keys/Work.ts"
import { Machine } from "./Machine.ts"

const nameKey = (i: number): Key => `q/${10_000 + i}` as Key

class Queue extends Machine {
  put(i: number): void {
    this.apply({ _tag: "Txn", puts: [{ key: nameKey(i), value: new Uint8Array(0) }] })
  }

  remove(i: number): void {
    this.apply({ _tag: "Delete", key: nameKey(i), ifRevision: null })
  }

  read(limit: number, scan: Partial<Scan>): ReadonlyArray<Key> {
    const keys: Array<Key> = []
    for (
      const { key } of this.inner.scan({ from: null, to: null, prefix: "q/", reverse: false, keysOnly: true, ...scan })
    ) {
      if (keys.push(key) === limit) break
    }
    return keys
  }

  expectCheapHead(reverse: boolean, expected: ReadonlyArray<Key>): void {
    const { work } = this.inner
    assert.deepStrictEqual(this.read(1, { reverse }), expected)
    assert.isAtMost(this.inner.work - work, 32 * rowWork)
  }
}

const count = 3000
const cases = ["stored", "frozen", "new"].flatMap((age) => [false, true].map((reverse) => ({ age, reverse })))

describe.each(cases)("the first of $age keys, reverse: $reverse", ({ age, reverse }) => {
  const fill = (): Queue => {
    const queue = new Queue()
    for (let i = 0; i < count; i++) queue.put(i)
    if (age !== "new") queue.freeze()
    if (age === "stored") queue.thaw()
    queue.read(1, {})
    return queue
  }
  const place = (i: number): number => reverse ? count - 1 - i : i

  it("costs a few rows while they are deleted one by one", () => {
    const queue = fill()
    for (let i = 0; i < count; i++) {
      queue.expectCheapHead(reverse, [nameKey(place(i))])
      queue.remove(place(i))
    }
    // Sorting counts as no work in a scan, so the keys that it looks at are counted here.
    const looks = vi.spyOn(EventList.prototype, "keyAt")
    try {
      queue.expectCheapHead(reverse, [])
      assert.isBelow(looks.mock.calls.length, 200)
    } finally {
      looks.mockRestore()
    }
  })

  it("costs a few rows once a scan has passed a deleted range, also if keys come and go in it", () => {
    const queue = fill()
    for (const prefix of ["q/11", reverse ? "q/12" : "q/10"] as Array<Key>) {
      queue.apply({ _tag: "DeleteRange", range: { _tag: "Prefix", prefix } })
    }
    assert.deepStrictEqual(queue.read(1, { reverse }), [nameKey(place(2000))])
    for (let i = 0; i < 2000; i += 37) {
      queue.expectCheapHead(reverse, [nameKey(place(2000))])
      queue.put(place(i))
      queue.expectCheapHead(reverse, [nameKey(place(i))])
      queue.remove(place(i))
    }
  })
})

it("scans show what a set would, while runs of keys come and go", () => {
  let seed = 1
  const draw = (below: number): number => (seed = seed * 48_271 % 0x7fff_ffff) % below
  const [queue, model] = [new Queue(), new Set<Key>()]
  for (let step = 0; step < 3000; step++) {
    const [first, isPut] = [draw(200), draw(2) === 0]
    for (let i = first + draw(isPut && draw(4) > 0 ? 1 : 40); i >= first; i--) {
      queue[isPut ? "put" : "remove"](i)
      model[isPut ? "add" : "delete"](nameKey(i))
    }
    if (draw(150) === 0) queue[queue.inner.isFrozen ? "thaw" : "freeze"]()
    const [from, to, reverse, limit] = [nameKey(draw(150)), nameKey(100 + draw(150)), draw(2) === 0, 1 + draw(60)]
    const expected = [...model].filter((key) => key >= from && key < to).sort()
    assert.deepStrictEqual(
      queue.read(limit, { from, to, reverse }),
      (reverse ? expected.toReversed() : expected).slice(0, limit)
    )
  }
})

// fails-with: checkpoint-forgets-the-gaps
it("the end of a checkpoint does not make scans pass the newer deletions again", () => {
  const queue = new Queue()
  for (let i = 0; i < count; i++) queue.put(i)
  queue.freeze()
  for (let i = 0; i < count - 1; i++) queue.remove(i)
  assert.lengthOf(queue.read(1, {}), 1)
  queue.thaw()
  queue.expectCheapHead(false, [nameKey(count - 1)])
})

// fails-with: reads-deleted-values
it.each([false, true])("a scan does not read the values of a deleted range (reverse: %s)", (reverse) => {
  const machine = new Machine()
  const put = (i: number, bytes: number) =>
    machine.apply({ _tag: "Txn", puts: [{ key: nameKey(i), value: new Uint8Array(bytes) }] })
  for (let i = 0; i < 200; i++) put(i, 20_000)
  machine.checkpoint()
  for (const [from, to] of [[1, 100], [101, 199]] as const) {
    machine.apply({ _tag: "DeleteRange", range: { _tag: "Between", from: nameKey(from), to: nameKey(to) } })
  }
  put(50, 7)
  const { work } = machine.inner
  const found = [...machine.inner.scan({ from: null, to: null, prefix: "q/", reverse, keysOnly: false })]
  assert.deepStrictEqual(
    (reverse ? found.toReversed() : found).map(({ key, value }) => [key, value.length]),
    [[nameKey(0), 20_000], [nameKey(50), 7], [nameKey(100), 20_000], [nameKey(199), 20_000]]
  )
  assert.isBelow(machine.inner.work - work, 20 * 20_000)
})
