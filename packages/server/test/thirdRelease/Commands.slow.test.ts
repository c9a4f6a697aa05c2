/** A script of the third release. It uses each command, flag and variable that this release added. */
import { drawPort, makeIdentity } from "@distkv/harness"
import { assert, beforeAll, expect, it } from "@effect/vitest"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { gunzipSync } from "node:zlib"
import { bundleProgram, type Flags, Shell, stop } from "../secondRelease/Shell.ts"
import stored from "../workflows/stored-0.2.0.json" with { type: "json" }
import recorded from "./recorded/commands.json" with { type: "json" }

const json = true
const certificate = { "cert-file": "root.crt", "key-file": "root.key" }

/** Runs a command with the client's certificate. */
type Ask = (command: string, args?: ReadonlyArray<string>, flags?: Flags, status?: number) => Promise<string>

const useEntries = async (ask: Ask): Promise<void> => {
  const { revision } = JSON.parse(await ask("set", ["k", "one"], { json }))
  assert.strictEqual(await ask("get", ["k"]), "one")
  assert.include(await ask("list", ["k"]), "one")
  await ask("delete", ["none"])
  await ask("compact", [revision])
  for (const id of [7, 8, 9]) await ask("lease grant", ["1h"], { id })
  const page = await ask("lease list", [], { after: 7, limit: 1, json })
  assert.deepStrictEqual(page.match(/(?<="id": ?")\d+/g), ["8"])
  for (const verb of ["keepalive", "show", "revoke"]) await ask(`lease ${verb}`, ["7"])
  assert.include(await ask("elect", ["job", "me", "--", "echo", "leading"], { nohup: true }), "leading")
  await ask("bench", [], { clients: 1, duration: "100ms", "warm-up": "10ms", keys: 2 })
  await ask("backup", ["saved.backup"])
}

const useAdministration = async (ask: Ask): Promise<void> => {
  await ask("token create", ["reader"], { role: "read" })
  assert.include(await ask("token list"), "reader")
  await ask("token revoke", ["reader"])
  const address = `127.0.0.1:${await drawPort()}`
  await ask("member add", ["bob"], { address, "public-key": "client/id_ed25519.pub", learner: true })
  assert.include(await ask("member list"), "bob")
  await ask("member remove", ["bob"], { force: true })
  for (const command of ["member promote", "member demote", "transfer"]) {
    assert.include(await ask(command, ["eve"], {}, 1), "eve")
  }
  expect(JSON.parse(await ask("status", [], { json }))).toMatchObject({ replica: { expect: 1 } })
}

const useWorkflows = async ({ directory }: Shell, ask: Ask, connection: Flags): Promise<void> => {
  const then = Object.entries(stored).map(([key, value]) => ({ set: { key, value: btoa(value) } }))
  writeFileSync(join(directory, "txn.json"), JSON.stringify({ then }))
  for (const action of [{ drop: "m1" }, { "drop-all": true }, { retry: "m1" }, { "retry-all": true }] as const) {
    await ask("txn", ["txn.json"])
    assert.include(await ask("queues", ["shop/mail"], { ...connection, prefix: "queue/", limit: 5 }), "hello")
    await ask("queues", ["shop/mail"], action)
    assert.notInclude(await ask("queues", ["shop/mail"]), "hello")
  }
  const runs = await ask("workflows", ["Order"], {
    ...connection,
    prefix: "cluster/",
    state: "succeeded",
    limit: 1,
    json
  })
  assert.include(runs, "book")
}

const importFromEtcd = async (shell: Shell): Promise<void> => {
  const snapshot = gunzipSync(readFileSync(new URL("../cli/etcd/snapshots/etcd-3.5.db.gz", import.meta.url)))
  writeFileSync(join(shell.directory, "etcd.db"), snapshot.subarray(0, -32))
  const flags = { "data-dir": "imported", "from-etcd": true, "skip-hash-check": true } as const
  await shell.run("restore", { args: ["etcd.db"], flags })
}

beforeAll(bundleProgram, 900_000)

it("each command accepts its flags and variables", { timeout: 900_000 }, async ({ onTestFinished }) => {
  const shell = new Shell(recorded)
  onTestFinished(() => shell.close())
  const { directory } = shell
  for (const name of ["secret", "token"]) {
    writeFileSync(join(directory, name), await shell.run("secret"), { mode: 0o600 })
  }
  const authority = makeIdentity(directory, "ca")
  makeIdentity(directory, "node", { authority, names: "IP:127.0.0.1" })
  makeIdentity(directory, "root", { authority })
  await shell.run("init", { flags: { "data-dir": "client" } })

  const [raft, http] = [`127.0.0.1:${await drawPort()}`, `127.0.0.1:${await drawPort()}`]
  const place = { "data-dir": "a", raft, http, "tls-cert": "node.crt", "tls-key": "node.key" }
  const added: Flags = {
    ...{ peers: raft, expect: 1, "replace-after": "1m", "forget-after": "1h", "operator-token-file": "token" },
    ...{ "tls-client-ca": "ca.crt", etcd: true, "etcd-progress-interval": "5s" }
  }
  const withFile = { ...added, "secret-file": "secret" }
  const env = { DISTKV_SECRET: readFileSync(join(directory, "secret"), "utf8").trim() }
  assert.strictEqual(await stop(await shell.start("start", { flags: { ...place, ...added }, env }, "ready")), 0)
  assert.strictEqual(await stop(await shell.start("start", { flags: { ...place, ...withFile } }, "ready")), 0)
  await shell.start("start", { flags: place, variables: withFile }, "ready")

  const https = { endpoint: `https://${http}`, "ca-file": "ca.crt" }
  const client = { ...https, ...certificate, timeout: "60s" }
  const ask: Ask = (command, args = [], flags, status = 0) =>
    shell.run(command, { args, flags: { ...client, ...flags }, status })
  await ask("token create", ["root"], { role: "admin", "token-file": "token" })
  await shell.run("get", { args: ["none"], flags: https, status: 7 })
  await shell.run("get", { args: ["none"], flags: https, variables: certificate, status: 3 })
  const connection = {
    ...{ "data-dir": "a", "token-file": "token", "ssh-key": "client/id_ed25519" },
    ...{ "ssh-known-hosts": "known", "ssh-host-key": `SHA256:${"A".repeat(43)}` }
  }
  await useEntries(ask)
  await Promise.all([useAdministration(ask), useWorkflows(shell, ask, connection), importFromEtcd(shell)])
  await stop(await shell.start("watch", { args: ["k"], flags: { ...https, ...certificate, initial: true } }, "one"))
  const args = ["job", "--", "sh", "-c", "echo held; exec sleep 600"]
  const lock = await shell.start("lock", { args, flags: { ...client, nohup: true } }, "held")
  assert.include(await ask("locks", ["j"], connection), String(lock.child.pid))
  await stop(lock)
  assert.deepStrictEqual(shell.listUnused(), [])
})
