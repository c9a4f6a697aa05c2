/** A sample of the contract tests that takes only seconds. `test.ts` runs them all. */
import { testStorage } from "distkv/testing"
import { Effect, Layer } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, onTestFinished, test } from "vitest"
import { damageEntry, damageRecord } from "./Damage.ts"
import { sqliteStorage } from "./SqliteStorage.ts"

const sample = /^cluster: |damaged r|optional fields|comes and goes/
const register = test

await testStorage((name, options, run) => sample.test(name) && register(name, options, run), {
  layer: sqliteStorage,
  damageRecord,
  damageEntry
})

test("a directory that is in use cannot be opened again", async () => {
  const directory = mkdtempSync(join(tmpdir(), "distkv-sqlite-"))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const open = Effect.suspend(() => Layer.build(sqliteStorage(directory)))
  await Effect.runPromise(Effect.scoped(open))
  const error = await Effect.runPromise(Effect.scoped(Effect.andThen(open, Effect.flip(open))))
  assert.include(error.message, "database is locked")
})
