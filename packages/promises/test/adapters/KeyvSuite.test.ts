/** Keyv's own tests of a store. */
import keyvTestSuite, { keyvIteratorTests } from "@keyv/test-suite"
import { Keyv } from "keyv"
import * as vitest from "vitest"
import { keyvStore } from "../../src/adapters/index.ts"
import { type DistKv, open } from "../../src/index.ts"

let kv: DistKv
vitest.beforeAll(async () => {
  kv = await open({ memory: true, logLevel: "none" })
  return () => kv.close()
})

// Three of them expect a value to be there within one to three seconds of real time, which a pause would break.
vitest.describe("Keyv 5", { retry: 3 }, () => {
  keyvTestSuite(vitest, Keyv, () => keyvStore(kv))
  keyvIteratorTests(vitest, Keyv, () => keyvStore(kv))
})
