import { assert, it } from "@effect/vitest"
import { Effect, Layer, type Result } from "effect"
import { DistKv, DistKvLayer, MemoryLogStore, MemoryStateStore, MemoryTransport } from "../../src/index.ts"

/** One node in memory, made for each test, in real time: it leads within a few hundred milliseconds. */
const onOneNode = (
  name: string,
  body: (kv: DistKv["Service"]) => Effect.Effect<void, unknown>
) => it.live(name, () => DistKv.use(body).pipe(Effect.provide(DistKvLayer.memory)))

/** Numbers and fields without their brands, to compare them with literals. */
const same = (actual: unknown, expected: unknown) => assert.deepStrictEqual(actual, expected)

const tagOf = <A, E extends { readonly _tag: string }>(result: Result.Result<A, E>) =>
  result._tag === "Failure" ? result.failure._tag : "Success"

onOneNode("what a caller does with a value later changes nothing stored", (kv) =>
  Effect.gen(function*() {
    const value = new Uint8Array([1, 2, 3])
    yield* kv.set("a", value)
    value[0] = 9
    const first = yield* kv.get("a")
    same([...first.value], [1, 2, 3])
    first.value[1] = 9
    same([...(yield* kv.get("a")).value], [1, 2, 3])
    const refused = yield* Effect.flip(kv.set("a", value, { ifRevision: 0 }))
    if (refused._tag !== "CompareFailed" || refused.current === null) return assert.fail(refused._tag)
    refused.current.value[2] = 9
    same([...(yield* kv.get("a")).value], [1, 2, 3])
  }))

onOneNode(
  "a range delete takes one revision, and refuses more than 10,000 entries without deleting any",
  (kv) =>
    Effect.gen(function*() {
      const keys = Array.from({ length: 10_001 }, (_, i) => `k${i}`)
      for (let i = 0; i < keys.length; i += 128) {
        yield* kv.setMany(keys.slice(i, i + 128).map((key) => [key, ""] as const))
      }
      const { revision } = yield* kv.list({ limit: 1 })
      assert.strictEqual(tagOf(yield* Effect.result(kv.deleteRange({ all: true }))), "InvalidRequest")
      assert.strictEqual((yield* kv.list({ limit: 1 })).revision, revision)
      same(yield* kv.deleteRange({ prefix: "k1" }), { revision: revision + 1, deleted: 1112 })
      same(yield* kv.deleteRange({ from: "k", to: "l" }), { revision: revision + 2, deleted: 8889 })
      same(yield* kv.deleteRange({ all: true }), { revision: revision + 2, deleted: 0 })
    })
)

onOneNode("a member cannot be added with a text that is not a public key", (kv) =>
  Effect.gen(function*() {
    const member = { id: "n2", address: "127.0.0.1:1", publicKey: "ssh-ed25519 AAAA" }
    assert.strictEqual(tagOf(yield* Effect.result(kv.members.add(member))), "InvalidRequest")
    assert.lengthOf(yield* kv.members.list, 1)
  }))

// fails-with: takes-calls-after-its-end
it.live("a call after release is Shutdown (H15)", () =>
  Effect.gen(function*() {
    const kv = yield* DistKv.pipe(Effect.provide(DistKvLayer.memory))
    // The read comes first, because a write that is not refused would never end.
    assert.strictEqual(tagOf(yield* Effect.result(kv.get("a", { consistency: "stale" }))), "Shutdown")
    assert.strictEqual(tagOf(yield* Effect.result(kv.set("a", "1"))), "Shutdown")
    assert.strictEqual(tagOf(yield* Effect.result(kv.status)), "Shutdown")
    assert.strictEqual(tagOf(yield* Effect.result(kv.join("127.0.0.1:1"))), "Shutdown")
    yield* kv.stopped
  }))

it.live("a page is read on the lease like an entry, and reports it", () => {
  const settings = { start: "bootstrap", clockDrift: 0.01, electionTimeout: 150, heartbeat: 30 } as const
  const node = DistKvLayer(settings).pipe(
    Layer.provide([MemoryTransport.layerAlone, MemoryLogStore.layer, MemoryStateStore.layer])
  )
  return Effect.gen(function*() {
    const kv = yield* DistKv
    yield* kv.set("a", "1")
    const read = Effect.all([kv.get("a", { consistency: "lease" }), kv.list({ consistency: "lease" })])
    // A node that has just started promises nothing for an election time-out.
    yield* Effect.eventually(
      Effect.filterOrFail(read, (both) => both.every(({ consistency }) => consistency === "lease"), () => "not yet")
    )
  }).pipe(Effect.provide(node))
})

onOneNode(
  "to join again where one is a member is the same join, and elsewhere refused",
  (kv) =>
    Effect.gen(function*() {
      yield* kv.set("a", "1")
      const { address, nodeId } = yield* kv.status
      assert.strictEqual((yield* kv.join(address)).id, nodeId)
      assert.strictEqual((yield* Effect.flip(kv.join("elsewhere:1")))._tag, "MembershipRejected")
    })
)
