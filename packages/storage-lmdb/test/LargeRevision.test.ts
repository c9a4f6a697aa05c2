import type { Key } from "@distkv/core"
import { PastScript } from "@distkv/simulator/internal"
import { assert, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { HistoryReader } from "../src/tables/HistoryReader.ts"
import { openDirectory, someIdentity, temporaryDirectory } from "./directories.ts"

it.live("a key is found in few blocks, even if its revision deleted many keys out of order", () =>
  Effect.gen(function*() {
    const { log, state } = yield* openDirectory({ directory: yield* temporaryDirectory })
    yield* log.recover
    yield* log.saveIdentity(someIdentity)
    const keys = Array.from({ length: 600 }, (_, i) => `${"é".repeat(500)}${i * 7 % 600}` as Key)
    const script = new PastScript()
    for (const key of keys) script.write({ [key]: "v" })
    script.write(Object.fromEntries(keys.map((key) => [key, null])))
    yield* state.checkpoint(script.checkpoint())
    const reads = vi.spyOn(HistoryReader.prototype, "read")
    yield* Effect.addFinalizer(() => Effect.sync(() => reads.mockRestore()))
    const at = script.revision - 1
    for (const key of keys) assert.deepStrictEqual(yield* script.readFrom(state, key, at), script.entryAt(key, at))
    assert.isBelow(reads.mock.calls.length, 4 * keys.length)
  }))
