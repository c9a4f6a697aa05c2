/** A user's wrapper of this storage can pass `testStorage` only if the storage itself does. */
import { type RegisterTest, testStorage } from "@distkv/simulator"
import { assert, test } from "vitest"
import { LmdbStorage } from "../../src/index.ts"

const register: RegisterTest = test

const missing = await testStorage((name, options, run) => options.skip || register(name, options, run), {
  layer: (directory) => LmdbStorage.layer({ directory })
})

// `LmdbStores.slow.test.ts` damages the files.
test("it has all optional members", () => {
  assert.deepStrictEqual(missing.map(({ name }) => name), ["damageRecord", "damageEntry"])
})
