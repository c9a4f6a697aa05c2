/** A program of the eighth release that uses what it added to the Effect API, and to the tests of Layers. */
import * as Core from "@distkv/core"
import { type RegisterTest, testStorage, testTransport } from "@distkv/core/testing"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { SshTransport } from "@distkv/transport-ssh"
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Logger, Option, Stream } from "effect"

const memory = Layer.provideMerge(Core.DistKvLayer.memory, Logger.layer([]))
const keys = Array.from({ length: 1000 }, (_, i) => `seats/${i}`)

it.live("batches and a captured runner of transactions take 1,000 keys", () =>
  Effect.gen(function*() {
    const [kv, { run }] = [yield* Core.DistKv, yield* Core.Transaction.make]
    yield* kv.setMany(keys.map((key) => [key, "free"]))
    yield* run((tx) => Effect.forEach(keys, (key) => tx.delete(key)), { timeout: "60s" })
    assert.deepStrictEqual((yield* kv.getMany(keys)).entries, keys.map(() => null))
    yield* run((tx) => Effect.andThen(tx.get("new"), tx.set("new", "1", { keepLease: true })))
    assert.isTrue(Option.isSome(yield* run((tx) => tx.get("new"))))
  }).pipe(Effect.provide(memory)))

it.live("a storage converts between a snapshot and its rows", () =>
  Effect.gen(function*() {
    const kv = yield* Core.DistKv
    const { revision } = yield* kv.setMany([["a", "1"], ["b", "2"]])
    const state = yield* Core.StateSnapshot.decode(yield* Stream.runCollect(kv.snapshot()))
    assert.deepStrictEqual(Array.from(state.entries, ({ key }): string => key), ["a", "b"])
    assert.strictEqual(Core.StateSnapshot.formatOf(state, null, "present").header.revision, revision)
    const { id, read } = Core.StateSnapshot.encode(state, null)
    const again = yield* Core.StateSnapshot.decode([yield* read(0, id.bytes)])
    assert.deepStrictEqual(Array.from(again.entries), Array.from(state.entries))
  }).pipe(Effect.provide(memory)))

it("the contract tests register themselves, and the first of each Layer passes", async () => {
  const tests = new Map<string, () => Promise<void>>()
  const register: RegisterTest = (name, { skip }, run) => {
    const group = name.split(":")[0]!
    if (!skip && !tests.has(group)) tests.set(group, run)
  }
  const missing = await testStorage(register, { layer: (directory) => LmdbStorage.layer({ directory }) })
  assert.includeMembers(missing.map(({ name }) => name), ["damageRecord", "damageEntry"])
  const secret = crypto.randomUUID()
  await testTransport(register, { layer: (dataDir) => SshTransport.layer({ dataDir, secret, host: "127.0.0.1" }) })
  assert.includeMembers([...tests.keys()], ["log", "state", "past", "transport", "cluster", "service"])
  for (const group of ["log", "state", "transport"]) await tests.get(group)!()
})
