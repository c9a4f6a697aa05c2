/** How calls of `modify` share writes, and what each is told when one fails. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { InvalidRequest, OutcomeUnknown, StorageFull } from "../../src/DistKvError.ts"
import { endOf, HeldStore, textOf } from "./HeldStore.ts"

const unknown = new OutcomeUnknown({ message: "lost" })

describe("calls that wait for a key", () => {
  it("share the next write, each with the value that the one before left", () => {
    const store = new HeldStore()
    const first = store.add("a")
    const others = [store.add("b"), store.look(), store.add("c")]
    assert.strictEqual(store.commit(), "a")
    assert.deepStrictEqual([first, ...others].map(endOf), [["", 1], "waits", "waits", "waits"])
    assert.strictEqual(store.commit(), "abc")
    assert.deepStrictEqual(others.map(endOf), [["a", 2], ["ab", 2], ["ab", 2]])
    assert.deepStrictEqual([store.writes.length, store.reads], [0, ["stale"]])
  })

  it("are forgotten with their key when no other follows within the time of a write", () => {
    const store = new HeldStore()
    const addSlowly = (letter: string) => {
      const call = store.add(letter)
      store.world.run(10)
      store.commit()
      return endOf(call)
    }
    assert.deepStrictEqual(["a", "b"].map(addSlowly), [["", 1], ["a", 2]])
    assert.deepStrictEqual([store.reads, store.queues.size], [["stale"], 1])
    store.world.run(11)
    assert.strictEqual(store.queues.size, 0)
    assert.deepStrictEqual([addSlowly("c"), store.reads], [["ab", 3], ["stale", "stale"]])
  })

  it("see an entry that is not committed yet without a revision", () => {
    const store = new HeldStore()
    store.add("a")
    store.add("b")
    const metadata = store.start((entry) => [`${entry?.createRevision} ${entry?.modRevision} ${entry?.version}`, null])
    store.commit()
    store.commit()
    assert.deepStrictEqual(endOf(metadata), ["1 0 2", 2])
  })

  it("have a delete for themselves, so that a new entry begins at version 1", () => {
    const store = new HeldStore()
    store.add("a")
    const calls = [store.add("b"), store.start((entry) => [textOf(entry), "delete"]), store.add("c"), store.add("d")]
    assert.deepStrictEqual([1, 2, 3, 4].map(() => store.commit()), ["a", "ab", null, "cd"])
    assert.deepStrictEqual(calls.map(endOf), [["a", 2], ["ab", 3], ["", 4], ["c", 4]])
    assert.strictEqual(store.entry?.version, 1)
  })

  it("end at their own deadline, and nothing is done for them", () => {
    const store = new HeldStore()
    const [first, second] = [store.add("a", 10_000), store.add("b", 1000)]
    store.world.run(1001)
    assert.deepStrictEqual([first, second].map(endOf), ["waits", "DeadlineExceeded"])
    store.commit()
    store.world.run(100)
    assert.deepStrictEqual([endOf(first), store.writes.length, store.queues.size], [["", 1], 0, 0])
  })

  it("share a write only if they have about as much time", () => {
    const store = new HeldStore()
    store.add("a")
    const [patient, other, hasty] = [store.add("b", 10_000), store.add("c", 15_000), store.add("d", 1000)]
    store.commit()
    assert.approximately(store.writes[0]?.timeout ?? 0, 10_000, 1)
    assert.strictEqual(store.commit(), "abc")
    assert.approximately(store.writes[0]?.timeout ?? 0, 1000, 1)
    store.fail(unknown)
    assert.deepStrictEqual([patient, other, hasty].map(endOf), [["a", 2], ["ab", 2], "OutcomeUnknown"])
  })

  it("go on when the caller of one is interrupted", () => {
    const store = new HeldStore()
    const [first, second, third, fourth] = [store.add("a"), store.add("b"), store.add("c"), store.add("d")]
    for (const call of [first, second]) call.interruptUnsafe()
    store.world.drain()
    assert.strictEqual(store.commit(), "a")
    assert.strictEqual(store.writes[0]?.value, "acd")
    third.interruptUnsafe()
    store.commit()
    const ends = [first, second, third, fourth].map(endOf)
    assert.deepStrictEqual(ends, ["interrupted", "interrupted", "interrupted", ["ac", 2]])
  })
})

describe("a shared write", () => {
  const sharing = () => {
    const store = new HeldStore()
    store.add("a")
    const calls = [store.look(), store.add("b"), store.look(), store.add("c")]
    store.commit()
    return { store, calls, ends: () => calls.map(endOf) }
  }

  it("is computed anew for all its calls if another process was faster", () => {
    const { ends, store } = sharing()
    store.change("x")
    assert.strictEqual(store.commit(), "abc")
    assert.strictEqual(store.commit(), "xbc")
    assert.deepStrictEqual(ends(), [["x", 3], ["x", 3], ["xb", 3], ["xb", 3]])
  })

  it("whose outcome is unknown is reported to the calls that changed something, and not repeated", () => {
    const { ends, store } = sharing()
    store.fail(unknown)
    assert.deepStrictEqual(ends(), [["a", 1], "OutcomeUnknown", ["a", 1], "OutcomeUnknown"])
    assert.strictEqual(store.writes.length, 0)
  })

  it("that is refused fails the calls that changed something", () => {
    const { ends, store } = sharing()
    store.fail(new StorageFull({ message: "full" }))
    assert.deepStrictEqual(ends(), [["a", 1], "StorageFull", ["a", 1], "StorageFull"])
  })

  // fails-with: refused-update-repeats-for-ever
  it("that an index may have refused is sent call by call, and fails only the one at fault", () => {
    const { ends, store } = sharing()
    const refusal = new InvalidRequest({ message: "taken", duplicate: ["mail"] })
    store.fail(refusal)
    assert.strictEqual(store.writes[0]?.value, "ab")
    store.fail(refusal)
    assert.strictEqual(store.commit(), "ac")
    assert.deepStrictEqual(ends(), [["a", 1], "InvalidRequest", ["a", 1], ["a", 2]])
  })

  it("whose value is too large fails the call with that value", () => {
    const { ends, store } = sharing()
    store.fail(new InvalidRequest({ message: "too large", tooLarge: true }))
    assert.strictEqual(store.commit(), "ab")
    assert.deepStrictEqual(ends(), [["a", 2], ["a", 2], ["ab", 2], "InvalidRequest"])
  })
})

describe("a call", () => {
  it("that is always too late gives up at its deadline, after a limited number of attempts", () => {
    const store = new HeldStore()
    const call = store.add("a")
    let attempts = 0
    while (endOf(call) === "waits") {
      store.world.run(1)
      if (store.writes.length === 0) continue
      store.change("x")
      store.commit()
      attempts++
    }
    assert.strictEqual(endOf(call), "DeadlineExceeded")
    assert.approximately(store.world.now, 5000, 10)
    assert.isBelow(attempts, 1500)
  })

  it("is told of a defect of the store, and the next one is served", () => {
    const store = new HeldStore()
    const { read } = store
    store.read = () => Effect.die("broken")
    const broken = store.add("a")
    store.read = read
    const next = store.add("b")
    store.commit()
    assert.deepStrictEqual([broken, next].map(endOf), ["defect: broken", ["", 1]])
  })
})
