/** What `import` does with the keys that it has read, also while the cluster refuses or loses its calls. */
import { type DistKvClient, Unreachable } from "@distkv/client"
import { DistKv, DistKvLayer, NoLeader, OutcomeUnknown, Overloaded, type Txn } from "@distkv/core"
import { assert, expect, it } from "@effect/vitest"
import { Duration, Effect, Layer } from "effect"
import { BatchWriter } from "../../../src/cli/import/BatchWriter.ts"
import { readRecord } from "../../../src/cli/import/Records.ts"
import { Tally } from "../../../src/cli/import/Tally.ts"
import { onNode } from "../../http/Harness.ts"
import { deleteKeys, exportKeys, importAsJson, importFile, makeLines, readStore, toLine } from "./Importing.ts"

type Service = DistKv["Service"]
type Call = Effect.Effect<unknown, unknown>

/** `wrap` gets each txn that sets keys, and its number from 0 on. The first is the check of the largest record. */
const wrappingWrites = (wrap: (write: Call, index: number, kv: Service) => Call) => {
  let writes = 0
  const service = Effect.map(DistKv, (kv) => {
    const txn = (given: Txn, options?: object): Call =>
      given.then?.some((op) => "set" in op) === true
        ? Effect.suspend(() => wrap(Effect.suspend(() => kv.txn(given, options)), writes++, kv))
        : kv.txn(given, options)
    return DistKv.of({ ...kv, txn: txn as Service["txn"] })
  })
  return Layer.provide(Layer.effect(DistKv, service), DistKvLayer.memory)
}

// fails-with: import-overwrites-unasked, import-empties-values, import-writes-in-a-dry-run
it.live("replaces a value only when asked, and with an empty one only when asked for that too", () =>
  onNode(Effect.fnUntraced(function*() {
    const before = { same: "1", other: "old", emptied: "old" }
    yield* DistKv.use((kv) => kv.setMany(Object.entries(before)))
    const file = toLine("same", "1") + toLine("other", "2") + toLine("emptied", "") + toLine("new", "")
    const print = (...flags: ReadonlyArray<string>) => Effect.map(importFile(file, ...flags), ({ stdout }) => stdout)
    assert.match(yield* print("--dry-run", "--overwrite"), /^1 new, 1 equal, 2 different, 0 skipped\nwould replace 1 /)
    assert.deepStrictEqual(yield* readStore, before)
    assert.match(yield* print(), /^1 new, 1 equal, 2 different, 0 skipped\nkept 2 keys .*--overwrite/)
    assert.deepStrictEqual(yield* readStore, { ...before, new: "" })
    assert.match(yield* print("--overwrite"), /^0 new, 2 equal, 2 different.*\nreplaced 1 .*\nkept 1 .*--allow-empty/)
    assert.deepStrictEqual(yield* readStore, { ...before, other: "2", new: "" })
    expect(yield* importAsJson(file, "--overwrite", "--allow-empty")).toMatchObject({ equal: 3, replaced: 1 })
    assert.deepStrictEqual(yield* readStore, { same: "1", other: "2", emptied: "", new: "" })
  })))

it.live("applies records with the same key in their order", () =>
  onNode(Effect.fnUntraced(function*() {
    const file = toLine("a", "1") + toLine("a", "2") + makeLines(200) + toLine("a", "3")
    expect(yield* importAsJson(file)).toMatchObject({ new: 201, different: 2 })
    assert.strictEqual((yield* readStore)["a"], "1")
    yield* importAsJson(file, "--overwrite")
    assert.strictEqual((yield* readStore)["a"], "3")
  })))

// fails-with: import-restarts-the-whole-ttl
it.live("skips keys that end, unless it is told to continue their TTL", () =>
  onNode(Effect.fnUntraced(function*() {
    const kv = yield* DistKv
    const { id } = yield* kv.leases.grant({ ttl: "1h" })
    yield* kv.set("leased", "1", { lease: id })
    yield* kv.set("timed", "1", { ttl: "1h" })
    const file = (yield* exportKeys()) + toLine("late", "1", { ttl: 9e8, expiresInMs: 8e8 }) +
      toLine("ended", "1", { ttl: 9e8, expiresInMs: 0 })
    yield* deleteKeys
    expect(yield* importAsJson(file)).toMatchObject({ new: 0, skipped: 4, skippedFor: { lease: 1, ttl: 3 } })
    expect(yield* importAsJson(file, "--with-ttl")).toMatchObject({ new: 2, skippedFor: { lease: 1, ttl: 1 } })
    assert.strictEqual((yield* kv.get("late")).ttl, 8e8)
    expect((yield* kv.get("timed")).ttl).toBeLessThanOrEqual(3_600_000)
    expect(yield* importAsJson(file, "--with-ttl")).toMatchObject({ equal: 2 })
    expect(yield* importAsJson(toLine("late", "1"), "--overwrite")).toMatchObject({ equal: 0, replaced: 1 })
    assert.isUndefined((yield* kv.get("late")).ttl)
  })))

it.live("stores the largest value, and replaces more such values than one txn can read", () =>
  onNode(Effect.fnUntraced(function*() {
    const kv = yield* DistKv
    expect(yield* importAsJson(toLine("k0", "x".repeat(2 ** 20)))).toMatchObject({ new: 1 })
    for (let i = 1; i < 17; i++) yield* kv.set(`k${i}`, new Uint8Array(2 ** 20))
    expect(yield* importAsJson(makeLines(17), "--overwrite")).toMatchObject({ replaced: 17 })
    assert.strictEqual((yield* readStore)["k16"], "v16")
  })))

// fails-with: import-writes-without-guards
it.live("keeps a key that appears between its read and its write", () =>
  onNode(
    Effect.fnUntraced(function*() {
      expect(yield* importAsJson(makeLines(2))).toMatchObject({ new: 1, different: 1, replaced: 0 })
      assert.deepStrictEqual(yield* readStore, { k0: "theirs", k1: "v1" })
    }),
    wrappingWrites((write, index, kv) => index === 1 ? Effect.andThen(kv.set("k0", "theirs"), write) : write)
  ))

it.live("waits for an overloaded cluster, and says so", () =>
  onNode(
    Effect.fnUntraced(function*() {
      const { status, stderr, stdout } = yield* importFile(makeLines(100))
      assert.deepStrictEqual([status, stdout], [0, "100 new, 0 equal, 0 different, 0 skipped\n"], stderr)
      assert.include(stderr, "compared 0 keys of 100; waiting for the overloaded cluster")
    }),
    wrappingWrites((write, index) =>
      index === 1 ? Effect.fail(new Overloaded({ message: "busy", retryAfterMs: 1 })) : write
    )
  ))

/** The client hides short outages, so these errors are those with which it gives up. */
const writeThrough = Effect.fnUntraced(function*(
  client: DistKvClient["Service"],
  faults: ReadonlyArray<(write: Call) => Call>
) {
  const left = [...faults]
  const txn = (given: Txn, options?: object): Call => {
    const call = Effect.suspend(() => client.txn(given, options))
    return "set" in given.then![0]! ? Effect.suspend(() => left.shift()?.(call) ?? call) : call
  }
  const tally = new Tally()
  const flags = { file: "-", overwrite: false, allowEmpty: false, dryRun: false, timeout: Duration.seconds(60) }
  const writer = new BatchWriter({ ...client, txn: txn as typeof client.txn }, flags, tally, () => {})
  yield* writer.add([readRecord({ fields: JSON.parse(toLine("a", "1")), line: 1, position: 0 }, false)])
  return { result: yield* Effect.result(writer.flush()), tally }
})

const lost = Effect.fail(new OutcomeUnknown({ message: "the leader has gone" }))

// fails-with: import-ends-at-a-failover, import-forgets-its-unknown-writes
it.live("waits out a failover, and counts a key as new although its answer was lost", () =>
  onNode(Effect.fnUntraced(function*(_, client) {
    const { result, tally } = yield* writeThrough(client, [
      () => Effect.fail(new NoLeader({ message: "none" })),
      () => lost,
      () => Effect.fail(new Unreachable({ message: "refused" })),
      (write) => Effect.andThen(write, lost)
    ])
    assert.deepStrictEqual([result._tag, yield* readStore], ["Success", { a: "1" }])
    assert.deepStrictEqual(tally.verdicts, { new: 1, equal: 0, replaced: 0, kept: 0 })
  })))

it.live("reports an unknown outcome if it gives up after one", () =>
  onNode(Effect.fnUntraced(function*(_, client) {
    const busy = Effect.fail(new Overloaded({ message: "busy", retryAfterMs: 61_000 }))
    const { result, tally } = yield* writeThrough(client, [() => lost, () => busy])
    expect(result).toMatchObject({ failure: { _tag: "OutcomeUnknown" } })
    assert.isTrue(tally.mayHaveStoredMore)
  })))

it.live("says how far it came, and a second run finishes", () => {
  let isRefusing = true
  return onNode(
    Effect.fnUntraced(function*() {
      const { status, stderr } = yield* importFile(makeLines(1500), "--json")
      const stored = Object.keys(yield* readStore).length
      assert.deepStrictEqual([status, stored], [6, 3 * 128])
      expect(JSON.parse(stderr.slice(stderr.indexOf("{")))).toMatchObject({
        code: "Overloaded",
        applied: "unknown",
        stored
      })
      assert.include(stderr, "384 keys were already stored; run the import again")
      isRefusing = false
      expect(yield* importAsJson(makeLines(1500))).toMatchObject({ new: 1500 - stored, equal: stored })
      assert.lengthOf(Object.keys(yield* readStore), 1500)
    }),
    wrappingWrites((write, index) =>
      isRefusing && index > 3 ? Effect.fail(new Overloaded({ message: "busy", retryAfterMs: 61_000 })) : write
    )
  )
})
