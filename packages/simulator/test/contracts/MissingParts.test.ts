/** What the contract tests and a starting node say about the optional members of a port. */
import { DistKvLayer, MemoryTransport, Transport } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Logger } from "effect"
import { existsSync } from "node:fs"
import { expect, onTestFinished, vi } from "vitest"
import { distKvLaws, type RegisterTest, testStorage, testTransport } from "../../src/index.ts"
import { expectEqual } from "../../src/laws/StoreLaw.ts"
import { makeMemoryStorage } from "./MemoryStorage.ts"

const makeRunner = () => {
  const [tests, skipped] = [new Map<string, () => Promise<void>>(), new Set<string>()]
  const register: RegisterTest = (name, { skip }, run) => skip ? skipped.add(name) : tests.set(name, run)
  const log = vi.spyOn(console, "log").mockReturnValue()
  onTestFinished(() => log.mockRestore())
  return { register, skipped, tests, readLog: () => log.mock.calls.flat().join(" ") }
}

it("a storage with history gets every law of the service, and skips only those that need damage", async () => {
  const { register, skipped, tests } = makeRunner()
  const missing = await testStorage(register, makeMemoryStorage({}))
  assert.includeMembers([...tests.keys()], distKvLaws.map(({ name }) => `service: ${name}`))
  assert.deepStrictEqual(missing.flatMap(({ name, skipped }) => skipped.map(() => name)), [
    "damageRecord",
    "damageEntry",
    "damageEntry"
  ])
  assert.strictEqual(skipped.size, 3)
})

it("a storage without history is told what was left out, and what its node lacks", async () => {
  const { readLog, register, skipped } = makeRunner()
  const missing = await testStorage(register, makeMemoryStorage({ past: undefined, eventsUnsafe: undefined }))
  assert.deepStrictEqual(new Set(missing.flatMap((part) => part.skipped)), skipped)
  assert.match(readLog(), /Without past, .*Compacted.* Tests left out: \d+\.\n- Without eventsUnsafe, a watch/)
})

it("a test that fails says what it expected, and removes its directory", async () => {
  const { register, tests } = makeRunner()
  const layer = vi.fn<ReturnType<typeof makeMemoryStorage>["layer"]>(
    makeMemoryStorage({ getUnsafe: () => undefined }).layer
  )
  await testStorage(register, { layer })
  await expect(tests.get("state: a checkpoint is there completely after reopening")!()).rejects.toThrow(
    /row: expected .*, found undefined/
  )
  assert.deepStrictEqual(layer.mock.calls.map(([directory]) => existsSync(directory)), [false, false, false])
})

it("a transport without discovery is told so, and passes the tests of its other members", async () => {
  const { readLog, register, skipped, tests } = makeRunner()
  const network = Layer.succeedContext(await Effect.runPromise(Effect.scoped(Layer.build(MemoryTransport.network))))
  const wrapped = Transport.useSync((inner) =>
    Transport.of({
      ...inner,
      open: (...args) => Effect.map(inner.open(...args), (open) => ({ ...open, meetings: undefined }))
    })
  )
  const trusted: Array<string> = []
  await testTransport(register, {
    trust: (directories) => Effect.sync(() => void trusted.push(...directories)),
    layer: (directory) => {
      assert.include(trusted, directory)
      return Layer.effect(Transport, wrapped).pipe(Layer.provide(MemoryTransport.layer()), Layer.provide(network))
    }
  })
  assert.match([...skipped].join(), /^transport: a discovery handshake[^:]*$/)
  assert.include(readLog(), "Without meetings, nodes cannot start with peers")
  await tests.get("transport: identify names the node at an address, and refuses another key")!()
})

it.live.each([{}, { past: undefined }, { eventsUnsafe: undefined }, { past: undefined, eventsUnsafe: undefined }])(
  "a node warns once at its start of the members that its store lacks: %o",
  Effect.fnUntraced(function*(changes) {
    const warnings: Array<string> = []
    const logger = Logger.make(({ logLevel, message }) => logLevel === "Warn" && warnings.push(String(message)))
    const ports = Layer.mergeAll(
      makeMemoryStorage(changes).layer(""),
      MemoryTransport.layerAlone,
      Logger.layer([logger])
    )
    yield* Layer.build(Layer.provide(DistKvLayer({ start: "bootstrap" }), ports))
    const named = warnings.map((warning) => Array.from(warning.matchAll(/its member "(\w+)"/g), ([, name]) => name))
    assert.deepStrictEqual(named, Object.keys(changes).length === 0 ? [] : [Object.keys(changes)])
  })
)

it.effect("laws ignore the order of fields, but not that of elements", () =>
  Effect.gen(function*() {
    assert.isTrue(yield* Effect.isSuccess(expectEqual("", [{ a: 1, b: 2 }], [{ b: 2, a: 1 }])))
    for (const other of [[{ a: 2, b: 1 }, 3], [3, { a: 1, b: 2 }], [{ a: 1 }, 3], { 0: { a: 1, b: 2 }, 1: 3 }]) {
      assert.isFalse(yield* Effect.isSuccess(expectEqual("", other, [{ a: 1, b: 2 }, 3])))
    }
  }))
