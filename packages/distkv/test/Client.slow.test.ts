/** `Installed.slow.test.ts` checks the same of the built packages. */
import { assert, it } from "vitest"
import { listLoadedNodeParts } from "./ClientModules.ts"

it("distkv/client loads nothing of Raft or the store", () => {
  assert.deepStrictEqual(listLoadedNodeParts(import.meta.dirname, "../src/client.ts"), [])
})

it("distkv/promises loads nothing of them for a client that makes a call", () => {
  const use = `const { createServer } = await import("node:http")
const server = createServer((_, response) => response.writeHead(404).end())
await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve))
const kv = await entry.connect({ endpoints: ["http://127.0.0.1:" + server.address().port], logLevel: "none" })
await Promise.allSettled([kv.get("a", { timeout: "500ms" })])
await kv.close()
server.close()`
  assert.deepStrictEqual(listLoadedNodeParts(import.meta.dirname, "../src/promises.ts", use), [])
})

it("distkv does load them", () => {
  assert.include(listLoadedNodeParts(import.meta.dirname, "../src/index.ts"), "store/StateMachine.ts")
})
