/** Scripts that found a cluster by hand, use its keys, leases, locks, tokens and members, and restore it. */
import { makeIdentity } from "@distkv/harness"
import { assert, expect, it } from "@effect/vitest"
import { DistKvClient } from "distkv/client"
import { Effect } from "effect"
import { once } from "node:events"
import * as fs from "node:fs"
import * as http from "node:http"
import type { AddressInfo } from "node:net"
import { join } from "node:path"
import { buffer } from "node:stream/consumers"
import { gunzipSync } from "node:zlib"
import { type Call, type Flags, type Running, Shell, stop, waitUntil } from "./Shell.ts"

const anyPort = "127.0.0.1:0"
const json = true
const tls = { "tls-cert": "tls.crt", "tls-key": "tls.key" }

interface Site {
  readonly shell: Shell
  /** The `HOST:PORT` of a collector of traces. It also serves as an address at which no node runs. */
  readonly collector: string
}

/** Calls a command that talks to node `a`. */
type Ask = (command: string, args?: ReadonlyArray<string>, flags?: Flags, more?: Call) => Promise<string>

const listNodeFlags = ({ collector }: Site, id: string): Flags => ({
  ...{ "data-dir": id, "node-id": id, "mark-file": `${id}.mark`, "disk-reserve": "64MiB" },
  ...{ raft: anyPort, advertise: anyPort, trust: "members", "ssh-max-clients": 8, "ready-file": `${id}.json` },
  ...{ http: anyPort, "trust-loopback": true, "rate-limit": 100_000 },
  ...{ "http-headers-timeout": "30s", "http-request-timeout": "60s", "http-idle-timeout": "30s" },
  ...{ "http-write-timeout": "60s", "http-max-header-bytes": "32KiB", "http-max-connections": 100 },
  ...{ "http-max-connections-per-client": 50, "http-body-memory": "64MiB", "http-reply-memory": "64MiB" },
  ...{ "election-timeout": "2s", heartbeat: "50ms", "clock-drift": 0.01, "log-level": "info", "log-format": "json" },
  ...{ "otlp-endpoint": `http://${collector}`, "trace-sample": 1 }
})

const readReadyFile = ({ shell }: Site, id: string): { http: string; raft: string; nodeId: string } =>
  JSON.parse(fs.readFileSync(join(shell.directory, `${id}.json`), "utf8"))

/** Creates the keys of the nodes `a` and `b`, and of a client. */
const prepareKeys = async ({ shell }: Site): Promise<void> => {
  await Promise.all([
    shell.run("init", { flags: { "data-dir": "a", "key-type": "ed25519" } }),
    shell.run("init", { variables: { "data-dir": "b" } }),
    shell.run("init", { flags: { "data-dir": "client" } })
  ])
  const [client] = await Promise.all([
    shell.run("keys show", { flags: { "data-dir": "client" } }),
    shell.run("keys authorize", { args: ["b/id_ed25519.pub"], flags: { "data-dir": "a" } }),
    shell.run("keys authorize", { args: ["a/id_ed25519.pub"], flags: { "data-dir": "b" } })
  ])
  fs.writeFileSync(join(shell.directory, "a", "authorized.clients"), `role="admin" ${client}`, { mode: 0o600 })
  makeIdentity(shell.directory, "tls", { names: "IP:127.0.0.1" })
}

const useEntries = async (ask: Ask): Promise<void> => {
  const { revision } = JSON.parse(await ask("set", ["k/1", "one"], { create: true, ttl: "1h", json }))
  await Promise.all([ask("lease grant", ["1h"], { id: 7 }), ask("lease grant", ["1h"], { id: 8 })])
  await Promise.all([
    ask("set", ["k/1", "two"], { "if-revision": revision, lease: 7 }),
    ask("set", ["k/2", "two"], { create: true, lease: 8 })
  ])
  const past = { consistency: "stale", "at-revision": revision }
  const page = { limit: 1, "keys-only": true, reverse: true } as const
  const [first, last, count, countAgain, shown, leases] = await Promise.all([
    ask("get", ["k/1"], past),
    ask("list", ["k/"], { ...page, consistency: "lease" }),
    ask("list", ["k/"], { count: true, "at-revision": revision }),
    ask("list", ["k/"], { count: true }),
    ask("lease show", ["7"]),
    ask("lease list", [], {}, { variables: { json } }),
    ask("lease keepalive", ["7"])
  ])
  assert.deepStrictEqual([first, last], ["one", "k/2\n"])
  assert.deepStrictEqual([count, countAgain], ["1\n", "2\n"])
  assert.include(shown, "k/1")
  expect(JSON.parse(leases)).toEqual(expect.arrayContaining(["7", "8"].map((id) => expect.objectContaining({ id }))))
}

const useWatches = async ({ shell }: Site, { timeout: _, ...flags }: Flags): Promise<void> => {
  const calls: ReadonlyArray<readonly [Call, string]> = [
    [{ flags: { ...flags, "since-revision": 1 } }, "one"],
    [{ flags: { ...flags, initial: true } }, "two"]
  ]
  await Promise.all(
    calls.map(async ([call, text]) => stop(await shell.start("watch", { ...call, args: ["k/"] }, text)))
  )
}

const useLocks = async (ask: Ask): Promise<void> => {
  const command = ["--", "sh", "-c", "echo $DISTKV_LOCK_TOKEN $DISTKV_LOCK_KEY"]
  const terms = { ttl: "60s", wait: "60s" }
  const printed = await Promise.all([
    ask("lock", ["job", ...command], { ...terms, permits: 2 }),
    ask("elect", ["job", "me", ...command], terms)
  ])
  for (const text of printed) assert.match(text, /^\d+ \w+\/job\//m)
}

const useBench = async (ask: Ask): Promise<void> => {
  const load = { clients: 1, duration: "100ms", "warm-up": "10ms", "value-size": 8, "read-ratio": 0.5, keys: 2 }
  await ask("bench", [], { ...load, consistency: "stale" })
}

const useDeletes = async ({ shell }: Site, ask: Ask): Promise<void> => {
  await ask("lease revoke", ["8"])
  const txn = {
    if: [{ key: "k/2", target: "version", op: "=", operand: 0 }],
    then: [{ set: { key: "t", value: "AQ==" } }]
  }
  fs.writeFileSync(join(shell.directory, "txn.json"), JSON.stringify(txn))
  const { revision, succeeded } = JSON.parse(await ask("txn", ["txn.json"], { json }))
  assert.isTrue(succeeded)
  await ask("backup", ["saved.backup"])
  const count = async (args: ReadonlyArray<string>, flags: Flags) =>
    Number(JSON.parse(await ask("delete", args, { ...flags, json })).deleted)
  await ask("delete", ["t"], { "if-revision": 1 }, { status: 4 })
  assert.strictEqual(await count(["t"], { "if-revision": revision }), 1)
  assert.strictEqual(await count(["k/"], { prefix: true }), 1)
  await Promise.all([count([], { all: true }), ask("compact", [revision])])
}

/** The command line reaches a node by HTTPS with a token, by SSH, or through its data directory. */
const useConnections = async (site: Site, ask: Ask, fingerprint: string): Promise<void> => {
  const { shell } = site
  const { http, raft } = readReadyFile(site, "a")
  const rights = { role: "read", prefix: "k/", expires: "1d" }
  await ask("token create", ["root"], { role: "admin" })
  const { token } = JSON.parse(await ask("token create", ["one"], { ...rights, json }))
  await ask("token create", ["two"], rights)
  fs.writeFileSync(join(shell.directory, "one.token"), token)
  const key = fs.readFileSync(join(shell.directory, "a", "id_ed25519.pub"), "utf8")
  fs.writeFileSync(join(shell.directory, "known"), `[127.0.0.1]:${raft.split(":")[1]} ${key}`)
  const https = { endpoint: http, "ca-file": "tls.crt", timeout: "60s" }
  const ssh = { endpoint: `ssh://${raft}`, "ssh-key": "client/id_ed25519", timeout: "60s" }
  const args = ["k/1", "forbidden"]
  const [listed, ...refusals] = await Promise.all([
    ask("token list", [], { json }),
    shell.run("set", { args, variables: { ...https, "token-file": "one.token" }, status: 7 }),
    shell.run("set", { args, flags: https, env: { DISTKV_TOKEN: token }, status: 7 })
  ])
  const reader = { role: "read", prefixes: ["k/"], expiresAt: expect.any(String) }
  const tokens = Object.fromEntries(JSON.parse(listed).map((one: { name: string }) => [one.name, one]))
  expect(tokens).toMatchObject({ root: { role: "admin" }, one: reader, two: reader })
  for (const refusal of refusals) assert.include(refusal, "role")
  await Promise.all([
    shell.run("status", { variables: { ...ssh, "ssh-host-key": fingerprint } }),
    shell.run("status", { variables: { ...ssh, "ssh-known-hosts": "known" } }),
    ask("token revoke", ["two"])
  ])
}

const useMembers = async (site: Site, ask: Ask): Promise<Running> => {
  const { collector, shell } = site
  const { http, raft } = readReadyFile(site, "a")
  const stranger = { address: collector, "public-key": "client/id_ed25519.pub", learner: true } as const
  await ask("member add", ["c"], stranger)
  await ask("member remove", ["c"], { force: true })
  const node = { ...listNodeFlags(site, "b"), "advertise-http": `https://${collector}` }
  const conflicts: ReadonlyArray<Call> = [
    { flags: { ...node, join: raft }, variables: { bootstrap: true } },
    { flags: { ...node, "insecure-http": true }, variables: tls }
  ]
  const refusals = await Promise.all(conflicts.map((call) => shell.run("start", { ...call, status: 2 })))
  for (const refusal of refusals) assert.include(refusal, "cannot be used together")
  const b = await shell.start("start", { variables: { ...node, join: raft, "insecure-http": true } }, "ready")
  expect(readReadyFile(site, "b")).toMatchObject({ nodeId: "b", http: node["advertise-http"] })
  const client = DistKvClient.make({ endpoints: [http], caFile: join(shell.directory, "tls.crt") })
  const members = Effect.flatMap(client, ({ cluster }) => cluster({ timeout: "60 seconds" }))
  const isVoter = async () => (await Effect.runPromise(members)).members.some(({ id, voter }) => id === "b" && voter)
  await waitUntil(isVoter, () => b.output.stderr)
  await ask("member demote", ["b"], { force: true })
  expect(JSON.parse(await ask("member list", [], { json }))).toMatchObject([{ voter: true }, { voter: false }])
  await ask("member promote", ["b"], { force: true })
  await ask("transfer", ["b"])
  expect(JSON.parse(await ask("status", [], { json }))).toMatchObject({ nodeId: "a", leader: "b" })
  return b
}

const useStoppedNodes = async ({ collector, shell }: Site, fingerprint: string): Promise<void> => {
  const files = (id: string) => ({ "data-dir": id, "mark-file": `${id}.mark` })
  const restore = (id: string) => ({ "data-dir": id, "node-id": id, raft: collector })
  await Promise.all([
    shell.run("verify", { flags: files("a") }),
    shell.run("keys revoke", { args: [fingerprint], flags: { "data-dir": "b" } })
  ])
  await Promise.all([
    shell.run("restore", { args: ["saved.backup"], flags: { ...restore("e"), "no-tokens": true } }),
    shell.run("restore", { args: ["saved.backup"], flags: { "no-tokens": true }, variables: restore("f") }),
    shell.run("recover", { flags: { ...files("a"), "force-new-cluster": true, timeout: "5s" } }),
    shell.run("recover", { flags: { "force-new-cluster": true }, variables: files("b") })
  ])
}

const useAlone = async ({ shell }: Site): Promise<void> => {
  assert.include(await shell.run("", { flags: { help: true } }), "USAGE")
  assert.match(await shell.run("", { flags: { version: true } }), /^\d+\.\d+\.\d+\n$/)
  assert.include(await shell.run("", { flags: { completions: "bash" } }), "transfer")
  const demo = { http: anyPort, raft: anyPort }
  await stop(await shell.start("demo", { flags: { ...demo, nodes: 1, dir: "first" } }, "is ready"))
  await stop(await shell.start("demo", { flags: { nodes: 1, dir: "second" }, variables: demo }, "is ready"))
  assert.includeMembers(fs.readdirSync(shell.directory), ["first", "second"])
}

const useCluster = async (site: Site): Promise<void> => {
  const { shell } = site
  await prepareKeys(site)
  const a = await shell.start("start", { flags: { ...listNodeFlags(site, "a"), ...tls, bootstrap: true } }, "ready")
  const { keys } = JSON.parse(await shell.run("keys list", { flags: { "data-dir": "a", json } }))
  const { fingerprint } = keys[0]
  const connection = {
    ...{ endpoint: readReadyFile(site, "a").http, "ca-file": "tls.crt", timeout: "60s" },
    ...{ "data-dir": "a", "token-file": "a/operator.token" },
    ...{ "ssh-key": "client/id_ed25519", "ssh-known-hosts": "known", "ssh-host-key": fingerprint }
  }
  const ask: Ask = (command, args = [], flags, more) =>
    shell.run(command, { ...more, args, flags: { ...connection, ...flags } })
  await useEntries(ask)
  await Promise.all([useWatches(site, connection), useLocks(ask), useBench(ask)])
  await useDeletes(site, ask)
  await useConnections(site, ask, fingerprint)
  const b = await useMembers(site, ask)
  assert.deepStrictEqual(await Promise.all([stop(a), stop(b)]), [0, 0])
  await useStoppedNodes(site, fingerprint)
}

/** A collector of traces, with what it has received. */
const listen = async () => {
  const received: Array<{ readonly request: http.IncomingMessage; readonly body: Buffer }> = []
  const server = http.createServer((request, response) => {
    request.on("error", () => response.destroy())
    buffer(request).then((body) => received.push({ request, body }) && response.end(), () => response.destroy())
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  return { received, server, address: `127.0.0.1:${(server.address() as AddressInfo).port}` }
}

it(
  "a cluster is founded, used, changed and restored, by flags and by variables",
  { timeout: 900_000 },
  async ({ onTestFinished }) => {
    const { address, received, server } = await listen()
    const site: Site = { shell: new Shell(), collector: address }
    onTestFinished(async () => {
      await site.shell.close()
      server.close().closeAllConnections()
    })
    await Promise.all([useAlone(site), useCluster(site)])
    assert.isTrue(received.some(({ request }) => request.url === "/v1/traces"))
  }
)

it("a node reads OpenTelemetry's variables", { timeout: 900_000 }, async ({ onTestFinished }) => {
  const { address, received, server } = await listen()
  const shell = new Shell()
  onTestFinished(async () => {
    await shell.close()
    server.close().closeAllConnections()
  })
  /** The exporter's variables have a general name, and one for traces only. */
  const traceOneCall = async (id: string, prefix: string, endpoint: string) => {
    const exporter = {
      ENDPOINT: endpoint,
      PROTOCOL: "http/json",
      HEADERS: `node=${id}`,
      COMPRESSION: "gzip",
      TIMEOUT: "60000"
    }
    const env = {
      ...Object.fromEntries(Object.entries(exporter).map(([name, value]) => [prefix + name, value])),
      ...{ OTEL_SDK_DISABLED: "false", OTEL_TRACES_EXPORTER: "otlp", OTEL_SERVICE_NAME: "shop" },
      ...{ OTEL_RESOURCE_ATTRIBUTES: "zone=north", OTEL_TRACES_SAMPLER: "traceidratio", OTEL_TRACES_SAMPLER_ARG: "1" },
      ...{ OTEL_BSP_SCHEDULE_DELAY: "10", OTEL_BSP_MAX_EXPORT_BATCH_SIZE: "8", OTEL_BSP_MAX_QUEUE_SIZE: "64" }
    }
    const flags = { "data-dir": id, raft: anyPort, http: anyPort, "ready-file": `${id}.json`, bootstrap: true } as const
    const node = await shell.start("start", { flags, env }, "ready")
    await (await fetch(`${readReadyFile({ shell, collector: address }, id).http}/v1/kv/a`)).text()
    const find = () => received.find(({ request }) => request.headers["node"] === id)
    await waitUntil(() => find() !== undefined, () => node.output.stderr)
    assert.strictEqual(find()?.request.url, "/v1/traces")
    assert.match(gunzipSync(find()!.body).toString(), /^(?=.*"shop")(?=.*"north")/)
  }
  await Promise.all([
    traceOneCall("a", "OTEL_EXPORTER_OTLP_", `http://${address}`),
    traceOneCall("b", "OTEL_EXPORTER_OTLP_TRACES_", `http://${address}/v1/traces`)
  ])
})
