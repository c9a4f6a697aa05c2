import { testTransport } from "distkv/testing"
import assert from "node:assert"
import { test } from "node:test"
import { countingTransport } from "./CountingTransport.ts"

const secret = crypto.randomUUID()
const counts = new Map<string, number>()

await testTransport(test, { layer: (dataDir) => countingTransport({ dataDir, secret, host: "127.0.0.1" }, counts) })
await test("the messages were counted", () => assert.ok(counts.has("AppendRequest")))
