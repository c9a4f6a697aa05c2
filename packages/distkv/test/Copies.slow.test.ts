/** A directory from development that is started with peers, over SSH. */
import { drawPort } from "@distkv/harness"
import { cpSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, it, onTestFinished } from "vitest"
import { open } from "../src/promises.ts"

it("one node meets itself under two addresses, refuses its copy, and grows to three", async () => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-copies-"))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  await using alone = await open({ dataDir: join(folder, "original"), logLevel: "none" })
  await alone.set("a", "1")
  await alone.close()
  cpSync(join(folder, "original"), join(folder, "copy"), { recursive: true })
  const first = await drawPort()
  const peers = [`127.0.0.1:${first}`, `[::ffff:127.0.0.1]:${first}`]
  const secret = "0123456789abcdefghijklmnopqrstuvwxyz"
  const start = (name: string, port = 0) =>
    open({ dataDir: join(folder, name), peers, secret, raft: { host: "127.0.0.1", port }, logLevel: "none" })
  await using original = await start("original", first)
  assert.include(await start("copy").then((kv) => kv.close().then(String), String), "copies of one data directory")
  await using second = await start("second")
  await using third = await start("third")
  for (const kv of [second, third]) assert.strictEqual((await kv.get("a"))?.text(), "1")
  assert.deepStrictEqual((await original.status()).members.map(({ standing }) => standing), ["voter", "voter", "voter"])
}, 120_000)
