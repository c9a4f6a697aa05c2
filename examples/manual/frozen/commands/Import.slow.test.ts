/** A script that uses `import` with each of its own flags, and verifies a backup file. */
import { assert, it } from "@effect/vitest"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { onTestFinished } from "vitest"
import { type Flags, Shell, stop } from "./Shell.ts"

const anyPort = "127.0.0.1:0"
const timeout = 300_000
const node: Flags = { "data-dir": "n1", timeout: "60s" }

/** One key in each format: as distkv exports it, from Consul, and from etcd. */
const exported = {
  "own.json": '{"key":"code","value":"MQ==","createRevision":"2","modRevision":"2","version":1,"lease":null,' +
    '"ttl":3600000,"expiresInMs":3600000}\n',
  "consul.json": '[{"key":"name","flags":0,"value":"YW5u"}]',
  "etcd.json": '{"header":{"revision":3},"kvs":[{"key":"bmFtZQ==","create_revision":2,"mod_revision":3,"version":2}],' +
    '"count":1}'
}

it("import stores each format, and verify checks a backup file", { timeout }, async () => {
  const shell = new Shell()
  onTestFinished(() => shell.close())
  for (const [name, text] of Object.entries(exported)) writeFileSync(join(shell.directory, name), text)
  const flags = { "data-dir": "n1", bootstrap: true, raft: anyPort, http: anyPort }
  const server = await shell.start("start", { flags }, "ready")
  const runImport = (file: string, more: Flags = {}) =>
    shell.run("import", { args: [file], flags: { ...node, ...more } })
  const get = async (key: string) => (await shell.run("get", { args: [key], flags: node })).trim()

  assert.include(await runImport("own.json"), "0 new, 0 equal, 0 different, 1 skipped")
  assert.include(await runImport("own.json", { "with-ttl": true }), "1 new")
  assert.include(await shell.run("import", { args: ["consul.json"], variables: node }), "1 new")
  assert.include(await runImport("etcd.json", { "allow-empty": true }), "1 different")
  const replacing = { overwrite: true, "allow-empty": true }
  assert.include(await runImport("etcd.json", { ...replacing, "dry-run": true }), "would replace 1 key")
  assert.deepStrictEqual([await get("code"), await get("name")], ["1", "ann"])
  await runImport("etcd.json", replacing)
  assert.strictEqual(await get("name"), "")

  await shell.run("backup", { args: ["monday.backup"], flags: node })
  assert.include(await shell.run("verify", { args: ["monday.backup"] }), "sound")
  await shell.run("verify", { args: ["consul.json"], status: 1 })
  assert.strictEqual(await stop(server), 0)
})
