/** Scripts that use `distkv run` with each of its flags and variables, and with `.env`. */
import { drawPort, makeIdentity } from "@distkv/harness"
import { assert, it } from "@effect/vitest"
import { once } from "node:events"
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { onTestFinished } from "vitest"
import { askRedis } from "./askRedis.ts"
import { assertMatches } from "./assertMatches.ts"
import { assertRedisSettings, password } from "./assertRedisSettings.ts"
import { type Call, type Flags, type Running, Shell, stop, waitUntil } from "./Shell.ts"

const host = "127.0.0.1"
const anyPort = `${host}:0`
const json = true
const timeout = 900_000

/** A service that prints its `REDIS_URL`, and counts a visit there: at once, or with `--serve` after SIGTERM. */
const service = `import { connect } from "node:net"
import { text } from "node:stream/consumers"
const visit = async () => {
  const { hostname, password, port } = new URL(process.env.REDIS_URL)
  const socket = connect(Number(port), hostname)
  socket.write(["AUTH " + password, "INCR visits", "QUIT", ""].join("\\r\\n"))
  console.log("visits" + (await text(socket)).split("\\r\\n")[1])
}
if (process.argv.includes("--serve")) {
  const timer = setInterval(() => {}, 1000)
  process.once("SIGTERM", () => visit().then(() => clearInterval(timer)))
  console.log(process.env.REDIS_URL)
} else await visit()
`
const visit = ["--", process.execPath, "service.mjs"]
const serve = [...visit, "--serve"]

const redisFlags: Flags = {
  ...{ redis: anyPort, "redis-max-memory": "16MiB", "insecure-redis": true, "redis-notify-keyspace-events": "Ex" },
  ...{ "redis-outage-timeout": "1m", "redis-script-timeout": "2s" }
}
const tlsFlags: Flags = { "tls-cert": "node.crt", "tls-key": "node.key" }

/** Whether a script gives its settings as flags or as variables. It also names the script's files. */
type Form = "flags" | "variables"

const write = (shell: Shell, name: string, text: string): void =>
  writeFileSync(join(shell.directory, name), text, { mode: 0o600 })

const readReadyFile = (shell: Shell, name: string): { readonly http: string; readonly redis: string } =>
  JSON.parse(readFileSync(join(shell.directory, `${name}.json`), "utf8"))

const readRedisUrl = ({ output }: Running): string => output.stdout.split("\n")[0]!

const makeShell = (): Shell => {
  const shell = new Shell()
  onTestFinished(() => shell.close())
  write(shell, "service.mjs", service)
  return shell
}

/** Returns the URL of a collector of traces, and the paths of its requests so far. */
const startCollector = async (): Promise<{ readonly url: string; readonly paths: ReadonlyArray<string> }> => {
  const paths: Array<string> = []
  const server = createServer((request, response) => {
    paths.push(request.url!)
    request.resume().once("end", () => response.end())
  })
  await once(server.listen(0, host), "listening")
  onTestFinished(() => server.close().closeAllConnections())
  return { url: `http://${host}:${(server.address() as AddressInfo).port}`, paths }
}

/** Runs a service whose node has nearly all settings, and a second one whose node joins it. */
const runReplicas = async (shell: Shell, form: Form): Promise<void> => {
  const [raft, http] = [`${host}:${await drawPort()}`, `${host}:${await drawPort()}`]
  const [bucket, collector] = [pathToFileURL(join(shell.directory, `${form}-bucket`)), await startCollector()]
  mkdirSync(bucket)
  const common: Flags = {
    ...{ ...redisFlags, "redis-policy": "volatile-lru", "secret-file": "secret", cluster: form, trust: "members" },
    ...{ "election-timeout": "2s", heartbeat: "50ms", "clock-drift": 0.01, "count-downtime": true },
    ...{ backup: bucket.href, "backup-keep": "24h", "backup-interval": "200ms", "takeover-after": "never" },
    "shutdown-timeout": "5s"
  }
  const founding: Flags = {
    ...{ ...common, "data-dir": form, "node-id": "first", raft, advertise: raft, peers: raft, expect: 1, zone: "east" },
    ...{ "replace-after": "1m", "forget-after": "1h", "ssh-max-clients": 8, "redis-password": password },
    ...{ ...tlsFlags, "tls-client-ca": "ca.crt", "tls-client-role": "read", "operator-token-file": "token" },
    ...{ http, "advertise-http": `https://${http}`, etcd: true, "etcd-progress-interval": "1m", "rate-limit": 100_000 },
    ...{ "http-headers-timeout": "30s", "http-request-timeout": "60s", "http-idle-timeout": "30s" },
    ...{ "http-write-timeout": "60s", "http-max-header-bytes": "32KiB", "http-max-connections": 100 },
    ...{ "http-max-connections-per-client": 50, "http-body-memory": "64MiB", "http-reply-memory": "64MiB" },
    ...{ "mark-file": `${form}.mark`, "disk-reserve": "64MiB", "disk-quota": "2GiB", "ready-file": `${form}.json` },
    ...{ "otlp-endpoint": collector.url, "trace-sample": 1, "log-level": "info", "log-format": "json" }
  }
  const joining: Flags = {
    ...{ ...common, "data-dir": `${form}-joined`, raft: anyPort, join: raft, ephemeral: true },
    ...{ http: anyPort, "insecure-http": true, "redis-password-file": "password" }
  }
  const first = await shell.start("run", { [form]: founding, args: serve }, "redis://")
  const second = await shell.start("run", { [form]: joining, args: serve }, "redis://")
  for (const replica of [first, second]) await assertRedisSettings(readRedisUrl(replica))
  assertMatches(readReadyFile(shell, form), { nodeId: "first", raft, http: `https://${http}` })
  assert.isTrue(existsSync(join(shell.directory, `${form}.mark`)))

  const client = { endpoint: `https://${http}`, "ca-file": "ca.crt", timeout: "60s" }
  await shell.run("set", { args: ["a", "1"], flags: { ...client, "token-file": "token" } })
  const flags: Flags = { ...client, "cert-file": "node.crt", "key-file": "node.key", json }
  const { members, replica } = JSON.parse(await shell.run("status", { flags }))
  assert.lengthOf(members, 2)
  assertMatches(members.filter(({ voter }: { voter: boolean }) => voter), [{ id: "first" }])
  assertMatches(replica, { criticalZones: ["east"] })
  await waitUntil(() => collector.paths.includes("/v1/traces"), () => "no trace was sent")

  for (const [index, replica] of [second, first].entries()) {
    assert.strictEqual(await stop(replica), 0, replica.output.stderr)
    assert.include(replica.output.stdout, `visits:${index + 1}\n`)
  }
  assert.match(first.output.stderr, /^\{.*\}$/m)
  assert.isNotEmpty(readdirSync(bucket))
}

const runAlone = async (shell: Shell, form: Form): Promise<void> => {
  for (const [index, flag] of ["bootstrap-if-new", "bootstrap"].entries()) {
    const settings = {
      "data-dir": `${form}-alone`,
      redis: anyPort,
      http: anyPort,
      "trust-loopback": true,
      [flag]: true
    }
    assert.strictEqual(await shell.run("run", { [form]: settings, args: visit }), `visits:${index + 1}\n`)
  }
}

/** Starts a server twice in one directory. It returns the URL of the second, which still runs, and has one key. */
const startServer = async (shell: Shell, form: Form): Promise<string> => {
  const name = `${form}-server`
  const { redis, "redis-max-memory": memory, ...added } = redisFlags
  const older: Flags = {
    ...{ ...tlsFlags, "data-dir": name, "ready-file": `${name}.json`, raft: anyPort, http: anyPort },
    ...{ redis: redis!, "redis-max-memory": memory! }
  }
  const start = async (login: Flags, starts: number): Promise<Running> => {
    const flags: Flags = { ...added, ...login, "bootstrap-if-new": true }
    const call: Call = form === "flags" ? { flags: { ...older, ...flags } } : { flags: older, variables: flags }
    const server = await shell.start("start", call, "ready")
    const url = readReadyFile(shell, name).redis
    await assertRedisSettings(url)
    assert.deepStrictEqual(await askRedis(url, [`AUTH ${password}`, "INCR starts"]), ["+OK", `:${starts}`])
    return server
  }
  assert.strictEqual(await stop(await start({ "redis-password": password }, 1)), 0)
  await start({ "redis-password-file": "password" }, 2)
  return `redis://:${password}@${new URL(readReadyFile(shell, name).redis).host}`
}

it("run and start take the settings of Redis, by flags and by variables", { timeout }, async () => {
  const shell = makeShell()
  makeIdentity(shell.directory, "node", { authority: makeIdentity(shell.directory, "ca"), names: `IP:${host}` })
  write(shell, "password", `${password}\n`)
  write(shell, "secret", crypto.randomUUID())
  write(shell, "token", await shell.run("secret"))
  const [from, to] = await Promise.all((["flags", "variables"] as const).map(async (form) => {
    await runReplicas(shell, form)
    await runAlone(shell, form)
    return startServer(shell, form)
  }))
  const copy = await shell.run("redis copy", {
    args: [`${from}/0`, `${to}/1`],
    flags: { "skip-unsupported": true, json }
  })
  assertMatches(JSON.parse(copy), { copied: 1 })
})

it("a second run uses the node in ./raft, and ends with the status of its command", { timeout }, async () => {
  const shell = makeShell()
  const first = await shell.start("run", { flags: { redis: anyPort }, args: serve }, "redis://")
  const url = new URL(readRedisUrl(first))
  assert.strictEqual(await shell.run("run", { args: visit }), "visits:1\n")
  const env = { QUEUE_URL: `redis://${url.host}/2`, REDIS_URL: `redis://${host}:${await drawPort()}` }
  const [urls, status] = await Promise.all([
    shell.run("run", { args: ["--", "printenv", "QUEUE_URL", "REDIS_URL"], env }),
    shell.run("status", { flags: { "data-dir": "raft", timeout: "60s", json } }),
    shell.run("run", { args: ["--", "sh", "-c", "exit 42"], status: 42 }),
    shell.run("run", { args: ["--", "./service.mjs"], status: 126 }),
    shell.run("run", { args: ["--", "./missing"], status: 127 }),
    shell.run("run", { args: visit, flags: { "data-dir": "other", redis: url.host }, status: 1 })
  ])
  const [own, foreign] = urls.split("\n")
  assertMatches(new URL(own!), { host: url.host, password: url.password, pathname: "/2" })
  assert.strictEqual(foreign, env.REDIS_URL)
  assertMatches(JSON.parse(status), { redis: { url: `redis://${url.host}` } })
  assert.strictEqual(await stop(first), 0)
  assert.include(first.output.stdout, "visits:2\n")
})

it("run takes a setting from its flags, then from the environment, and then from .env", { timeout }, async () => {
  const shell = makeShell()
  const lines = [
    "# The store",
    'export DISTKV_DATA_DIR="my data"',
    `DISTKV_REDIS=${anyPort} # any port`,
    `DISTKV_REDIS_PASSWORD='${password}'`,
    "DISTKV_REDIS_MAX_MEMORY=32MiB",
    "DISTKV_REDIS_NOTIFY_KEYSPACE_EVENTS=KA",
    "GREETING=${SALUTATION}"
  ]
  write(shell, ".env", lines.join("\n"))
  const variables = { "redis-max-memory": "16MiB", "redis-notify-keyspace-events": "Kg" }
  const call = { flags: { "redis-notify-keyspace-events": "Ex" }, variables }
  const running = await shell.start("run", { ...call, args: serve }, "redis://")
  await assertRedisSettings(readRedisUrl(running))
  assert.isTrue(existsSync(join(shell.directory, "my data")))
  assert.notMatch(await shell.run("run", { ...call, args: ["--", "env"] }), /^(GREETING|DISTKV_REDIS_PASSWORD)=/m)
  write(shell, ".env", `DISTKV_REDIS=${anyPort}\nDISTKV_REDIS_MAX_MEMORY=much\n`)
  await shell.run("run", { args: visit, status: 2 })
})
