/** Work and memory that must not grow with the rest of the data. */
import { assert, it, vi } from "vitest"
import { Runner } from "../../src/execution/Runner.ts"
import type { ToOwner } from "../../src/forwarding/Messages.ts"
import { encodePacket } from "../../src/forwarding/Packets.ts"
import { ChunkedList } from "../../src/keyspace/ChunkedList.ts"
import { Dictionary } from "../../src/keyspace/Dictionary.ts"
import { Hash } from "../../src/keyspace/Values.ts"
import { maxClientNameBytes, MiB } from "../../src/protocol/Limits.ts"
import { ClientIndex } from "../../src/state/ClientIndex.ts"
import { sayHello } from "../execution/sayHello.ts"
import { countingClock, createRandom, TestEngine } from "./TestEngine.ts"

const names = (length: number): Array<string> => Array.from({ length }, (_, i) => `n${i}`)

it.for([Dictionary<string>, Hash])(
  "a dictionary finds its names while it grows, shrinks and is undone (%#)",
  (Type) => {
    const [dictionary, random, all] = [new Type(), createRandom(1), names(600)]
    const undos: Array<() => unknown> = []
    const check = (): void =>
      assert.deepEqual(all.filter((name) => dictionary.get(name) === name).sort(), dictionary.names.toSorted())
    for (const share of [0.2, 1, 0.5, 0.02, 0.9]) {
      for (const name of all) {
        if (random() < share) {
          if (!dictionary.has(name)) undos.push(() => dictionary.delete(name))
          dictionary.set(name, name)
        } else if (dictionary.has(name)) {
          undos.push(dictionary.restore.bind(dictionary, dictionary.delete(name), name, name))
        }
      }
      check()
    }
    for (; undos.length > 0; undos.pop()!()) if (undos.length % 100 === 0) check()
    assert.equal(dictionary.size, 0)
  }
)

it("a long list agrees with an array, wherever it was used before", () => {
  const [list, random] = [new ChunkedList<number>(), createRandom(2)]
  const model: Array<number> = []
  const pick = (): number => Math.floor(random() * model.length)
  for (let i = 1; i < 20_000; i++) {
    const [item, index] = [random(), pick()]
    const rank = list.countBefore((other) => other < item)
    assert(!(model[rank - 1]! > item || model[rank]! < item))
    if (i % 2 === 0) list.insert(rank, item)
    else list.insertSorted(item, (a, b) => a < b)
    model.splice(rank, 0, item)
    if (i % 3 === 0) list.removeSorted(model.splice(pick(), 1)[0]!, (a, b) => a < b)
    assert(list.at(index) === model[index])
    const removed = model.splice(index, i % 1500 === 0 ? 800 : 0)
    if (removed.length > 0) assert.deepEqual(list.remove(index, removed.length), removed)
  }
  assert.deepEqual(list.slice(), model)
})

it("a difference with many small sets, and an intersection with a limit, look at few members", () => {
  const owner = new TestEngine({ monotonicMs: countingClock(), timeLimitMs: 1 })
  owner.call(["SADD", "all", ...names(1002)])
  for (const name of names(1000)) owner.call(["SADD", name, name])
  assert.deepEqual(owner.call(["SDIFF", "all", ...names(1000)]), ["n1000", "n1001"])
  assert.equal(owner.call(`SINTERCARD 1000${" all".repeat(1000)} LIMIT 2`), 2)
})

it.for(["SMISMEMBER", "SADD", "SREM"])("%s with a long key and many members has the time limit", (command) => {
  const owner = new TestEngine({ monotonicMs: countingClock(), timeLimitMs: 20 })
  const key = "k".repeat(100_000)
  for (const name of names(400)) owner.call(["SADD", key, name])
  assert.include(owner.call([command, key, ...names(400)]), "ran longer")
  assert.equal(owner.call(["SCARD", key]), 400)
})

it("BITPOS finds bits in any part of a long string", () => {
  const found = new TestEngine().callAll("SETBIT a 200003 1; BITPOS a 1; BITPOS a 1 5 200002 BIT; BITPOS a 1 3 -1 BIT")
  assert.deepEqual(found, [0, 200_003, -1, 200_003])
})

it("a batch does not copy a client's earlier subscriptions", () => {
  const runner = new Runner({
    maxMemory: MiB,
    policy: "noeviction",
    elapsedMs: () => 0,
    monotonicMs: () => 0,
    log() {}
  })
  const send = (message: ToOwner) =>
    runner.runBatch([[1, encodePacket([message])]], { diskLimit: null, time: 1, voters: 1 })
  send(sayHello("a"))
  send({ _tag: "Open", id: 1, state: { channels: ["a"] } })
  const channels = new Set(["a", "b"])
  using namesOf = vi.spyOn(ClientIndex.prototype, "namesOf")
  using iterate = vi.spyOn(channels, Symbol.iterator)
  namesOf.mockReturnValue(channels)
  assert.lengthOf(send({ _tag: "Request", id: 1, texts: ["SUBSCRIBE", "b"] }).packets, 1)
  assert.isEmpty(iterate.mock.calls)
})

it("subscriptions and watched keys are bounded for each client, and for all", () => {
  const owner = new TestEngine()
  const large = "n".repeat(maxClientNameBytes - 1000)
  for (const client of [1, 1, 2, 3, 4]) assert.equal(owner.call(["WATCH", large], client), "+OK")
  for (const command of ["SUBSCRIBE", "PSUBSCRIBE", "WATCH"]) {
    assert.include(owner.call([command, ...names(4)]), "of this connection")
    assert.include(owner.call([command, ...names(20)], 5), "of all connections")
  }
  assert.deepEqual(owner.callAll("MULTI; PING; EXEC").at(-1), { kind: "nullArray" })
  assert.deepEqual(owner.call(["SUBSCRIBE", ...names(20)], 5), ["subscribe", "n19", 20])
})

it("keys that expire one after another are deleted together, which saves commits", () => {
  const owner = new TestEngine()
  names(1000).forEach((key, i) => owner.call(`SET ${key} 1 PX ${i + 1}`))
  let ticks = 0
  for (const { engine } = owner; engine.stats().keys > 0; ticks++) engine.tick(engine.nextTickAt())
  assert.equal(ticks, 5)
})
