/** A cluster of one that is meant to be one of several replicas. */
import { drawPort } from "@distkv/harness"
import { cpSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { assert, it } from "vitest"
import { type DistKv, type NodeOptions, open } from "../../src/index.ts"
import { makeDirectory, openForTest, quick, rejection } from "../Stores.ts"

const secret = "0123456789abcdefghijklmnopqrstuvwxyz"

const isWarned = async (options: Partial<NodeOptions>): Promise<boolean> => {
  const messages: Array<string> = []
  const dataDir = makeDirectory()
  const kv = await open({ ...options, dataDir, logLevel: "warn", log: ({ message }) => void messages.push(message) })
  await kv.close()
  return messages.some((message) => message.includes("a secret but no peers"))
}

it("a secret without peers gives a warning, unless bootstrap is set", async () => {
  const secretFile = join(makeDirectory(), "secret")
  writeFileSync(secretFile, secret, { mode: 0o600 })
  assert.isTrue(await isWarned({ secret, peers: undefined }))
  assert.isTrue(await isWarned({ secretFile }))
  assert.isFalse(await isWarned({ secret, bootstrap: true }))
  assert.isFalse(await isWarned({ secret, bootstrap: false, awaitReady: false }))
  assert.isFalse(await isWarned({}))
})

const countVoters = async (kv: DistKv): Promise<number> =>
  (await kv.status()).members.filter(({ standing }) => standing === "voter").length

it("one node meets itself under two addresses, refuses its copy, and grows to three", async () => {
  const [dataDir, copy] = [makeDirectory(), makeDirectory()]
  await using alone = await open({ ...quick, dataDir })
  await alone.set("a", "1")
  await alone.close()
  cpSync(dataDir, copy, { recursive: true })
  const port = await drawPort()
  const replica = { ...quick, secret, peers: [`127.0.0.1:${port}`, `[::ffff:127.0.0.1]:${port}`] }
  const original = await openForTest({ ...replica, dataDir, raft: { host: "127.0.0.1", port } })
  const other = { ...replica, raft: { host: "127.0.0.1", port: 0 } }
  const { message } = await rejection("StorageFailed", open({ ...other, dataDir: copy }))
  assert.include(message, "copies of one data directory")
  const joined = await Promise.all([1, 2].map(() => openForTest({ ...other, dataDir: makeDirectory() })))
  for (const kv of joined) assert.strictEqual((await kv.get("a"))?.text(), "1")
  assert.strictEqual(await countVoters(original), 3)
})
