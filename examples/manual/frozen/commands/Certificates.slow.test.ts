/** A script that starts a replica with a secret, and calls it with a client certificate. */
import { drawPort, makeIdentity } from "@distkv/harness"
import { assert, expect, it } from "@effect/vitest"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { type Flags, Shell, stop } from "./Shell.ts"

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

it("each command takes a client certificate", { timeout: 900_000 }, async ({ onTestFinished }) => {
  const shell = new Shell()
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
  await useAdministration(ask)
  await stop(await shell.start("watch", { args: ["k"], flags: { ...https, ...certificate, initial: true } }, "one"))
  const args = ["job", "--", "sh", "-c", "echo held; exec sleep 600"]
  const lock = await shell.start("lock", { args, flags: { ...client, nohup: true } }, "held")
  assert.include(await ask("locks", ["j"], connection), String(lock.child.pid))
  await stop(lock)
})
