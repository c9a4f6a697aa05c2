/** A program that gives `open` and `connect` their options for nodes, connections and credentials. */
import { drawPort, makeIdentity, until } from "@distkv/harness"
import {
  type BucketCredentials,
  connect,
  type ConnectOptions,
  type LogEntry,
  type NodeOptions,
  open
} from "distkv/promises"
import { createHash, randomUUID } from "node:crypto"
import { once } from "node:events"
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { createServer, type IncomingHttpHeaders } from "node:http"
import type { AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, assert, expect, it } from "vitest"
import { eventually } from "./eventually.ts"

const call = { timeout: "60s" } as const
const MiB = 2 ** 20
const anyPort = { host: "127.0.0.1", port: 0 }
const folder = mkdtempSync(join(tmpdir(), "distkv-options-"))
afterAll(() => rmSync(folder, { recursive: true }))

const write = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text, { mode: 0o600 })
  return join(folder, name)
}

const describeNode = (nodeId: string): NodeOptions => ({
  ...{ nodeId, dataDir: join(folder, nodeId), markFile: join(folder, `${nodeId}.mark`), raft: anyPort },
  ...{ electionTimeout: "2s", heartbeat: "50ms", clockDrift: 0.01, diskReserveBytes: 64 * MiB, logLevel: "none" },
  storage: { log: "segments", segmentBytes: 4 * MiB },
  transport: {
    ...{ loginGrace: "30s", penalty: "1s", rekeyAfter: "1h", keyPollInterval: "1s", rekeyBytes: 512 * MiB },
    ...{ maxClients: 8, sendBufferBytes: 16 * MiB, maxUnauthenticated: 64, maxUnauthenticatedPerSource: 32 },
    ...{ maxAuthTries: 6, handshakesPerSecond: 100 }
  },
  settings: {
    ...{ checkpointInterval: "2s", commitTimeout: "60s", checkpointBytes: 4 * MiB },
    limits: {
      ...{ pendingWrites: 1000, pendingBytes: 32 * MiB, pendingReads: 1000, uncommittedBytes: 32 * MiB },
      ...{ inflightBytes: 4 * MiB, logWindowBytes: 32 * MiB, historyRevisions: 50_000, historyBytes: 64 * MiB },
      ...{ logEntries: 10_000, logBytes: 64 * MiB, snapshotBytesPerSecond: 32 * MiB, valueBytes: 1000 }
    }
  }
})

it("a replica founds a cluster, and a node in a thread joins it", async () => {
  const [port, secret] = [await drawPort(), randomUUID()]
  const address = `127.0.0.1:${port}`
  const logged: Array<LogEntry> = []
  await using a = await open({
    ...describeNode("a"),
    ...call,
    ...{ raft: { ...anyPort, port }, advertise: address, peers: [address], expect: 1, secret: [secret] },
    ...{ replaceAfter: "1m", forgetAfter: "1h", logLevel: "info", log: (entry) => void logged.push(entry) },
    ...{ http: anyPort, insecureHttp: true, advertiseHttp: "https://127.0.0.1:1" }
  })
  await using b = await open({
    ...describeNode("b"),
    join: [address],
    secretFile: write("secret", secret),
    thread: true
  })
  await b.set("k", "1", call)
  expect((await a.get("k", { ...call, consistency: "lease" }))?.text()).toBe("1")
  await expect(a.set("k", "x".repeat(1001))).rejects.toMatchObject({ code: "InvalidRequest", tooLarge: true })
  expect(await a.status()).toMatchObject({ replica: { expect: 1 }, members: [{ http: "https://127.0.0.1:1" }, {}] })
  expect(logged).toContainEqual({ level: "info", message: expect.any(String), fields: expect.any(Object) })
  await expect(open(describeNode("a"))).rejects.toMatchObject({ code: "AlreadyOpened", directory: join(folder, "a") })
})

it("a node waits until it is told to join, and then takes over", async () => {
  const secret = randomUUID()
  await using c = await open({
    ...describeNode("c"),
    secret,
    bootstrap: true,
    peers: undefined,
    storage: { log: "lmdb" }
  })
  await using d = await open({ ...describeNode("d"), secret, bootstrap: false, awaitReady: false, trust: "members" })
  expect(await d.join((await c.status()).address, { ...call, learner: true })).toMatchObject({ standing: "learner" })
  await c.members.promote("d", { ...call, force: true })
  await until("d votes", 60_000, async () => (await d.status()).role === "follower" || undefined)
  expect(await c.transferLeadership("d", call)).toMatchObject({ leader: "d" })
  expect(await d.members.demote("c", { ...call, force: true })).toMatchObject({ standing: "learner" })
})

it("a client connects with a token, a certificate or an SSH key", async () => {
  const authority = makeIdentity(folder, "authority")
  const { cert, key } = makeIdentity(folder, "node", { authority, names: "IP:127.0.0.1" })
  await (await open(describeNode("client"))).close()
  const keyFile = join(folder, "client", "id_ed25519")
  mkdirSync(join(folder, "e"), { mode: 0o700 })
  write("e/authorized.clients", `role="admin" ${readFileSync(`${keyFile}.pub`, "utf8")}`)
  const token = `dkv_${randomUUID().replaceAll("-", "")}`
  const tokenFile = write("token", token)
  await using node = await open({
    ...describeNode("e"),
    ...{ bootstrap: true, http: anyPort, tls: { certFile: cert, keyFile: key, clientCaFile: authority.cert } },
    ...{ etcd: true, etcdProgressInterval: "5s", operatorTokenFile: tokenFile, trustLoopback: false, rateLimit: 1000 },
    httpLimits: {
      ...{ headersTimeout: "30s", requestTimeout: "60s", idleTimeout: "30s", writeTimeout: "60s" },
      ...{ maxHeaderBytes: 32_768, maxConnections: 100, maxConnectionsPerClient: 50 },
      ...{ bodyMemory: 64 * MiB, replyMemory: 64 * MiB }
    }
  })
  const { address, publicKey } = await node.status()
  const hash = createHash("sha256").update(publicKey.split(" ")[1]!, "base64").digest("base64").replace("=", "")
  const knownHostsFile = write("known", `[127.0.0.1]:${address.split(":")[1]} ${publicKey}\n`)
  const [https, ssh] = [[node.url!], [`ssh://${address}`]]
  const clients: ReadonlyArray<ConnectOptions> = [
    { endpoints: https, tokenFile, caFile: authority.cert, certFile: cert, keyFile: key, webSocket: false },
    { endpoints: https, token, ca: readFileSync(authority.cert), cert: readFileSync(cert), key: readFileSync(key) },
    { endpoints: ssh, ssh: { keyFile, hostKeys: [`SHA256:${hash}`] } },
    { endpoints: ssh, ssh: { keyFile, knownHostsFile, agent: join(folder, "no-agent") } }
  ]
  for (const options of clients) {
    await using kv = await connect({ ...options, ...call, awaitReady: true, logLevel: "none" })
    await kv.set("k", "1", call)
  }
  expect(await node.get("k", call)).toMatchObject({ version: clients.length })
})

it("requests to S3 go to the endpoint, signed for the region with the given keys", async () => {
  const seen: Array<IncomingHttpHeaders> = []
  await using server = createServer((request, response) => {
    seen.push(request.resume().headers)
    response.writeHead(403, { connection: "close" }).end("<Error><Code>InvalidAccessKeyId</Code></Error>")
  })
  await once(server.listen(0, anyPort.host), "listening")
  const endpoint = `http://${anyPort.host}:${(server.address() as AddressInfo).port}`
  const expiration = new Date(Date.now() + 3_600_000)
  const keys: BucketCredentials = { accessKeyId: "SHOP", secretAccessKey: "hidden", sessionToken: "today", expiration }
  for (const credentials of [keys, () => keys, () => Promise.resolve(keys)]) {
    const backup = { url: "s3://shop/kv", endpoint, region: "eu-west-1", credentials }
    await expect(open({ ...describeNode("refused"), backup })).rejects.toThrow("InvalidAccessKeyId")
    expect(seen.splice(0)[0]).toMatchObject({
      "authorization": expect.stringMatching(/Credential=SHOP\/\d+\/eu-west-1\//),
      "x-amz-security-token": "today"
    })
  }
})

it("with countDowntime, a key expires while its node is down", async () => {
  const options = { ...describeNode("downtime"), countDowntime: true, redis: false }
  await using first = await open(options)
  assert.isUndefined(first.redisUrl)
  await Promise.all([first.set("short", "1", { ttl: "3s" }), first.set("long", "1", { ttl: "1h" })])
  const endsAt = Date.now() + 3000
  await first.close()
  await eventually(Date.now).toBeGreaterThan(endsAt + 500)
  await using second = await open(options)
  assert.deepStrictEqual([await second.get("short"), (await second.get("long"))?.text()], [null, "1"])
})

it("the metrics for Prometheus cover the queues and schedules of a prefix", async () => {
  await using kv = await open({ memory: true, logLevel: "none" })
  const queue = kv.queue("mails")
  await queue.addMany([{ data: 1 }, { data: 2 }, { data: 3, delay: "1h" }])
  await queue.pause()
  await kv.cron("report", "@yearly", () => undefined, { prefix: "shop/queue/" }).pause()
  expect((await kv.metrics({ format: "prometheus" })).split("\n")).toEqual(expect.arrayContaining([
    "distkv_jobs_readable 1",
    'distkv_queue_waiting_jobs{queue="mails"} 2',
    'distkv_queue_delayed_jobs{queue="mails"} 1',
    'distkv_queue_waiting_elements{queue="mails"} 3',
    'distkv_queue_paused{queue="mails"} 1'
  ]))
  const readShop = () => kv.metrics({ format: "prometheus", prefix: "shop/queue/" })
  await eventually(readShop).toContain('distkv_schedule_paused{schedule="report"} 1')
  assert.notInclude(await readShop(), "mails")
})
