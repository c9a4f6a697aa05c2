/** A script that manages jobs, copies Redis' keys, and takes a bucket back to earlier moments. */
import { drawPort, makeIdentity } from "@distkv/harness"
import { assert, it } from "@effect/vitest"
import { CronJob, JobQueue, Permanent } from "distkv"
import { RemoteDistKv } from "distkv/client"
import { Deferred, Effect, Layer, Logger, Schema } from "effect"
import { mkdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { askRedis } from "./askRedis.ts"
import { assertMatches } from "./assertMatches.ts"
import { type Flags, Shell, stop, waitUntil } from "./Shell.ts"

const json = true
const anyPort = "127.0.0.1:0"
const secret = crypto.randomUUID()
const at = (directory: string): Flags => ({ "data-dir": directory, timeout: "60s" })

/** Runs `distkv queues` at node `a`, and returns its lines of JSON. */
const askQueues = async (shell: Shell, args: ReadonlyArray<string>, flags: Flags): Promise<Array<unknown>> => {
  const output = await shell.run("queues", { args, flags: { ...at("a"), ...flags, json } })
  return output.split("\n").filter(Boolean).map((line) => JSON.parse(line))
}

const manageJobs = async (shell: Shell): Promise<void> => {
  const check = async (flags: Flags, ...expected: ReadonlyArray<object>) =>
    assertMatches(await askQueues(shell, ["mails"], flags), expected)
  const assertFails = (flags: Flags) =>
    shell.run("queues", { args: ["mails"], flags: { ...at("a"), ...flags }, status: 1 })
  await Promise.all([
    check({ pause: true }, { paused: true }),
    check({ "run-now": "good" }, { advanced: 1 }),
    check({ cancel: "unwanted" }, { cancelled: 1 })
  ])
  await check({ "run-all": true }, { advanced: 2 })
  assertMatches(await askQueues(shell, [], {}), [{ name: "mails", paused: true, delayed: 0, running: 0 }])
  await Promise.all([
    check({ resume: true }, { paused: false }),
    check({ job: "good", wait: true }, { state: "completed", result: '"sent"' }),
    assertFails({ job: "bad", wait: true })
  ])
  await Promise.all([
    check({ state: "completed" }, { id: "good" }),
    askQueues(shell, [], { job: "endless" }).then((found) => assertMatches(found, [{ queue: "mails" }]))
  ])
  await check({ cancel: "endless", running: true }, { cancelled: 1 })
  await assertFails({ job: "endless" })
}

const manageOthers = async (shell: Shell): Promise<void> => {
  let hung: Array<unknown> = []
  const isHung = async () => (hung = await askQueues(shell, ["stubborn"], { hung: true })).length > 0
  await waitUntil(isHung, () => "no handler hangs")
  assertMatches(hung, [{ id: "hangs", pid: process.pid }])
  assertMatches(await askQueues(shell, ["stubborn"], { "cancel-all": "delayed" }), [{ cancelled: 2 }])
  assertMatches(await askQueues(shell, ["cron/report"], { trigger: true }), [{ triggered: true }])
}

/** Keeps workers and a schedule alive while the commands manage them. It leaves one job in the queue `left`. */
const useQueues = Effect.fnUntraced(function*(shell: Shell) {
  const [reported, released] = [yield* Deferred.make<void>(), yield* Deferred.make<void>()]
  const mails = yield* JobQueue.make("mails", Schema.String, { keepCompleted: "1h" })
  yield* mails.addMany(["good", "bad", "endless", "unwanted"].map((id) => ({ id, data: id, delay: "1h" })))
  yield* mails.work(
    ({ id }) => id === "good" ? Effect.succeed("sent") : id === "bad" ? Effect.fail(new Permanent("no")) : Effect.never,
    { concurrency: 3 }
  )
  yield* Effect.promise(() => manageJobs(shell))

  yield* CronJob.start("report", "@yearly", () => Deferred.succeed(reported, undefined))
  const stubborn = yield* JobQueue.make("stubborn", Schema.Int, { attempts: 1 })
  yield* stubborn.addMany([{ id: "hangs", data: 0 }, { data: 1, delay: "1h" }, { data: 2, delay: "1h" }])
  yield* stubborn.work(() => Effect.uninterruptible(Deferred.await(released)), { timeout: 100 })
  yield* Effect.ensuring(Effect.promise(() => manageOthers(shell)), Deferred.succeed(released, undefined))
  yield* Deferred.await(reported)
  yield* (yield* JobQueue.make("left", Schema.Int)).add(1)
}, Effect.scoped)

const readReadyFile = (shell: Shell, name: string): { readonly http: string; readonly redis: string } =>
  JSON.parse(readFileSync(join(shell.directory, `${name}.json`), "utf8"))

/** Copies the keys of node `a` to node `b`, which has TLS. */
const copyKeys = async (shell: Shell, caFile: string): Promise<void> => {
  const [from, to] = [readReadyFile(shell, "a").redis, readReadyFile(shell, "b").redis]
  const settings = ["CONFIG GET maxmemory", "CONFIG GET maxmemory-policy"]
  const written = await askRedis(from, ["SET a one EX 3600", "SELECT 1", "RPUSH b x y", ...settings])
  assert.includeMembers(written, [":2", String(2 ** 24), "volatile-lru"])
  const first = await shell.run("redis copy", { args: [`${from}/0`, `${to}/0`], flags: { "ca-file": caFile, json } })
  assertMatches(JSON.parse(first), { copied: 1 })
  const variables = { "ca-file": caFile }
  assert.include(await shell.run("redis copy", { args: [`${from}/1`, `${to}/1`], variables }), "copied 1 key")
  await shell.run("redis copy", { args: [from, to], variables, status: 1 })
  const [ttl, ...read] = await askRedis(to, ["TTL a", "GET a", "SELECT 1", "LLEN b", ...settings], readFileSync(caFile))
  assert.closeTo(Number(ttl!.slice(1)), 3600, 600)
  assert.includeMembers(read, ["one", ":2", String(2 ** 24), "volatile-lru"])
}

const useUpgrade = async (shell: Shell, endpoint: string): Promise<void> => {
  const connection = {
    ...{ ...at("a"), endpoint, "token-file": "a/operator.token", "ssh-key": "a/id_ed25519", "ca-file": "ca.crt" },
    ...{ "cert-file": "node.crt", "key-file": "node.key" },
    ...{ "ssh-known-hosts": "known", "ssh-host-key": `SHA256:${"A".repeat(43)}` }
  }
  // A new cluster has nothing to roll back to, so finishing changes nothing.
  const outputs = await Promise.all([
    shell.run("upgrade", { flags: { ...connection, finish: true, json } }),
    shell.run("upgrade", { flags: { json }, variables: connection })
  ])
  for (const output of outputs) assertMatches(JSON.parse(output), { upgrade: null })
}

/** The key `n` was 1 at `revision`, 2 from then until `time`, and 3 afterwards. */
const useBackup = async (shell: Shell, url: string, place: Flags, revision: string, time: string): Promise<void> => {
  await shell.run("restore", {
    args: [url],
    flags: { "data-dir": "drill", raft: place["raft"]!, "pause-queues": true }
  })
  const drill = await shell.start(
    "start",
    { flags: { "data-dir": "drill", raft: place["raft"]!, http: anyPort } },
    "ready"
  )
  const left = await shell.run("queues", { flags: { ...at("drill"), json } })
  assertMatches(JSON.parse(left.split("\n").find((line) => line.includes('"left"'))!), { paused: true, waiting: 1 })
  await stop(drill)
  for (const [value, moment] of [["2", { at: time }], ["1", { "at-revision": revision }]] as const) {
    await shell.run("recover", { args: [url], flags: { "force-new-cluster": true, ...moment } })
    const flags = { ...place, "data-dir": `back${value}` }
    const node = await shell.start("start", { flags, env: { DISTKV_SECRET: secret } }, "ready")
    assert.strictEqual((await shell.run("get", { args: ["n"], flags: at(`back${value}`) })).trim(), value)
    await stop(node)
  }
}

it("jobs are managed, keys are copied, and a bucket is recovered", { timeout: 900_000 }, async ({ onTestFinished }) => {
  const shell = new Shell()
  onTestFinished(() => shell.close())
  const authority = makeIdentity(shell.directory, "ca")
  makeIdentity(shell.directory, "node", { authority, names: "IP:127.0.0.1" })
  const [bucket, otherBucket] = ["bucket", "other"].map((name) => pathToFileURL(join(shell.directory, name)))
  for (const url of [bucket!, otherBucket!]) mkdirSync(url)
  const raft = `127.0.0.1:${await drawPort()}`
  const place = { raft, http: anyPort, peers: raft, expect: 1, backup: bucket!.href, "takeover-after": "never" }
  const added: Flags = {
    ...{ redis: anyPort, "redis-max-memory": "16MiB", "redis-policy": "volatile-lru" },
    ...{ "count-downtime": true, "backup-interval": "200ms" }
  }
  const other: Flags = {
    ...{ "data-dir": "b", "ready-file": "b.json", raft: anyPort, http: anyPort, bootstrap: true },
    ...{ backup: otherBucket!.href, "tls-cert": "node.crt", "tls-key": "node.key" }
  }
  const flags = { ...place, ...added, "data-dir": "a", "ready-file": "a.json" }
  const [a, b] = await Promise.all([
    shell.start("start", { flags, env: { DISTKV_SECRET: secret } }, "ready"),
    shell.start("start", { flags: other, variables: added }, "ready")
  ])

  const set = (value: string) => shell.run("set", { args: ["n", value], flags: { ...at("a"), json } })
  const { revision } = JSON.parse(await set("1"))
  await set("2")
  const endpoint = readReadyFile(shell, "a").http
  const client = RemoteDistKv.layer({ endpoints: [endpoint] })
  await Promise.all([
    Effect.runPromise(Effect.provide(useQueues(shell), Layer.provideMerge(client, Logger.layer([])))),
    copyKeys(shell, authority.cert)
  ])
  const time = new Date().toISOString()
  await useUpgrade(shell, endpoint)
  await set("3")
  assert.deepStrictEqual(await Promise.all([a, b].map(stop)), [0, 0])
  await useBackup(shell, bucket!.href, place, revision, time)
})
