/** Background tasks while their client has no valid token. */
import * as fs from "node:fs"
import * as path from "node:path"
import { assert, expect, it } from "vitest"
import { connect, type DistKvError } from "../src/index.ts"
import { closeAtEnd, makeDirectory, openForTest, quick, rejection } from "./Stores.ts"

const eventually = <A>(read: () => A) => expect.poll(read, { timeout: 60_000 })

const connectWithToken = async (webSocket: boolean) => {
  const node = await openForTest({ ...quick, dataDir: makeDirectory(), http: { port: 0 } })
  const headers: Record<string, string> = { "content-type": "application/json" }
  const createToken = async (name: string): Promise<string> => {
    const body = JSON.stringify({ name, role: "admin" })
    const response = await fetch(`${node.url}/v1/tokens`, { method: "POST", headers, body })
    return (await response.json() as { readonly token: string }).token
  }
  headers["authorization"] = `Bearer ${await createToken("root")}`
  const tokenFile = path.join(makeDirectory(), "token")
  fs.writeFileSync(tokenFile, await createToken("old"))
  const lines: Array<string> = []
  const kv = closeAtEnd(
    await connect({ endpoints: [node.url!], webSocket, tokenFile, log: ({ message }) => lines.push(message) })
  )
  const countLines = (text: string) => lines.filter((line) => line.includes(text)).length
  const revoke = async () => assert.isTrue((await fetch(`${node.url}/v1/tokens/old`, { method: "DELETE", headers })).ok)
  const replace = async () => fs.writeFileSync(tokenFile, await createToken("new"))
  return { node, kv, countLines, revoke, replace }
}

it.each([true, false])("live copies and whileLeader report a refusal, and go on (frames: %s)", async (webSocket) => {
  const { countLines, kv, node, replace, revoke } = await connectWithToken(webSocket)
  await node.setMany([["c/a", "1"], ["c/b", "1"]])
  const [one, all] = [await kv.live("c/a"), await kv.collection("c/").liveMap()]

  await revoke()
  await eventually(() => countLines("is out of date")).toBe(2)
  assert.deepInclude(one.state(), { value: 1, hasLeader: false })
  await rejection("Unauthorized", kv.live("c/a"))
  const { promise: refusal, resolve: onError } = Promise.withResolvers<unknown>()
  const leading = kv.whileLeader("e", () => "led", { onError })
  assert.strictEqual((await refusal as DistKvError).code, "Unauthorized")
  await node.set("c/a", "2")
  await node.delete("c/b")

  await replace()
  await eventually(() => countLines("follows the store again")).toBe(2)
  assert.deepInclude(one.state(), { value: 2, hasLeader: true })
  assert.deepStrictEqual([[...all.state().values], countLines("is out of date"), await leading], [[["a", 2]], 2, "led"])
})

it.each([true, false])("a lock outlasts a refused renewal (frames: %s)", async (webSocket) => {
  const { countLines, kv, node, replace, revoke } = await connectWithToken(webSocket)
  const lock = await kv.lock("l", { ttl: 12_000 })
  await revoke()
  await eventually(() => countLines("retrying the renewal")).toBe(1)
  const readRemaining = async () => (await node.leases.get(lock.lease)).remainingMs
  const before = await readRemaining()
  await replace()
  await eventually(readRemaining).toBeGreaterThan(before)
  assert.isFalse(lock.signal.aborted)
})
