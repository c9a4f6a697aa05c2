/** A script that counts, lists jobs, and restores a bucket to earlier moments. */
import { drawPort, makeIdentity } from "@distkv/harness"
import { assert, it } from "@effect/vitest"
import { CronJob, JobQueue, Permanent } from "distkv"
import { RemoteDistKv } from "distkv/client"
import { Effect, Layer, Logger, Schema } from "effect"
import { mkdirSync } from "node:fs"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { type Flags, Shell, stop, waitUntil } from "./Shell.ts"

const json = true
const local = { "data-dir": "a", "ca-file": "ca.crt", timeout: "60s" }
const states = ["failed", "running", "waiting", "delayed"]

const listJobs = async (shell: Shell): Promise<void> => {
  const awaitText = (args: ReadonlyArray<string>, flags: Flags, text: string) =>
    waitUntil(
      async () => (await shell.run("queues", { args, flags: { ...local, ...flags } })).includes(text),
      () => `queues does not show ${text}`
    )
  for (const state of states) await awaitText(["mails"], { state, json }, `is-${state}`)
  await awaitText([], { schedules: true }, "0 3 1 1 *")
  await shell.run("workflows", { flags: { ...local, state: "stalled" } })
}

/** Keeps a job in each state, and a schedule, while the commands list them. */
const useQueues = Effect.fnUntraced(function*(shell: Shell) {
  const mails = yield* JobQueue.make("mails", Schema.String)
  for (const state of states) yield* mails.add(state, { id: `is-${state}`, delay: state === "delayed" ? "1h" : 0 })
  const worker = yield* mails.work(({ data }) => data === "failed" ? Effect.fail(new Permanent("no")) : Effect.never)
  yield* CronJob.start("report", "0 3 1 1 *", () => Effect.void)
  yield* Effect.promise(() => listJobs(shell))
  yield* worker.close({ timeout: 1 })
}, Effect.scoped)

/** The counter was 5 at `revision`, and 6 from then until `at`. */
const useBackup = async (shell: Shell, url: string, revision: string, at: string): Promise<void> => {
  const least = 10 ** 15
  await shell.run("verify", { args: [url] })
  for (const [value, moment] of [["5", { "at-revision": revision }], ["6", { at }]] as const) {
    const flags = { "data-dir": `restored${value}` }
    const raft = `127.0.0.1:${await drawPort()}`
    await shell.run("restore", { args: [url], flags: { ...flags, ...moment, raft, "min-revision": least } })
    const node = await shell.start("start", { flags: { ...flags, raft, http: "127.0.0.1:0" } }, "ready")
    const counted = JSON.parse(
      await shell.run("increment", { args: ["n"], flags: { ...flags, timeout: "60s", by: 0, json } })
    )
    assert.deepStrictEqual([counted.value, Number(counted.revision) >= least], [Number(value), true])
    await stop(node)
  }
  await shell.run("recover", { args: [url], flags: { "force-new-cluster": true } })
  await shell.run("recover", { flags: { "data-dir": "a", "force-new-cluster": true, "min-revision": least } })
}

it("a replica with a bucket is used, defragmented and restored", { timeout: 900_000 }, async ({ onTestFinished }) => {
  const shell = new Shell()
  onTestFinished(() => shell.close())
  const { directory } = shell
  const authority = makeIdentity(directory, "ca")
  makeIdentity(directory, "node", { authority, names: "IP:127.0.0.1" })
  const guest = makeIdentity(directory, "guest", { authority })
  const bucket = pathToFileURL(join(directory, "bucket"))
  mkdirSync(bucket)
  const [raft, http] = [`127.0.0.1:${await drawPort()}`, `127.0.0.1:${await drawPort()}`]
  const place = {
    ...{ "data-dir": "a", raft, http, peers: raft, expect: 1 },
    ...{ "tls-cert": "node.crt", "tls-key": "node.key", "tls-client-ca": "ca.crt" }
  }
  const added: Flags = {
    ...{ ephemeral: true, zone: "west", cluster: "shop", "tls-client-role": "write", "disk-quota": "64MiB" },
    ...{ backup: bucket.href, "backup-keep": "1d", "takeover-after": "5m" }
  }
  const env = { DISTKV_SECRET: crypto.randomUUID() }
  const first = await shell.start("start", { flags: { ...place, ...added, "data-dir": "first" }, env }, "ready")
  assert.strictEqual(await stop(first), 0)
  const node = await shell.start("start", { flags: place, variables: added, env }, "ready")

  const endpoint = `https://${http}`
  const https = { endpoint, "ca-file": "ca.crt", "cert-file": "guest.crt", "key-file": "guest.key", timeout: "60s" }
  const { revision } = JSON.parse(await shell.run("increment", { args: ["n"], flags: { ...https, by: 5, json } }))
  assert.strictEqual(await shell.run("increment", { args: ["n"], flags: https }), "6\n")
  const connection = {
    ...{ ...https, ...local, "token-file": "a/operator.token", "ssh-key": "first/id_ed25519" },
    ...{ "ssh-known-hosts": "known", "ssh-host-key": `SHA256:${"A".repeat(43)}` }
  }
  const hits = await shell.run("increment", { args: ["hits"], flags: { ...connection, window: "1h", json } })
  assert.isAbove(JSON.parse(hits).endsInMs, 0)
  const client = RemoteDistKv.layer({
    endpoints: [endpoint],
    caFile: authority.cert,
    certFile: guest.cert,
    keyFile: guest.key
  })
  await Effect.runPromise(Effect.provide(useQueues(shell), Layer.provideMerge(client, Logger.layer([]))))
  const at = new Date().toISOString()
  assert.strictEqual(await stop(node), 0)

  const files = { "data-dir": "a", "mark-file": "a/mark" }
  await shell.run("defrag", { flags: files })
  await shell.run("defrag", { variables: files })
  await useBackup(shell, bucket.href, revision, at)
})
