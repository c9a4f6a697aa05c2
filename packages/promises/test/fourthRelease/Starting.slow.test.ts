/** A program of the fourth release that uses the options that it added to `open` and `connect`. */
import { drawPort, makeIdentity } from "@distkv/harness"
import { type BucketCredentials, connect, open } from "@distkv/promises"
import * as Sdk from "@opentelemetry/sdk-trace-base"
import { once } from "node:events"
import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { createServer, type IncomingHttpHeaders } from "node:http"
import type { AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { afterAll, assert, expect, it } from "vitest"
import { eventually } from "./Store.ts"

const host = "127.0.0.1"
const folder = mkdtempSync(join(tmpdir(), "distkv-fourth-"))
afterAll(() => rmSync(folder, { recursive: true }))

const place = (name: string) => ({ dataDir: join(folder, name), logLevel: "none" } as const)

it("a replica without a volume starts again from its bucket", async () => {
  const bucket = pathToFileURL(join(folder, "bucket"))
  mkdirSync(bucket)
  const port = await drawPort()
  const options = {
    ...{ raft: { host, port }, peers: [`${host}:${port}`], expect: 1, secret: crypto.randomUUID(), cluster: "shop" },
    ...{ ephemeral: true, zone: "west", backupKeep: "1d", takeoverAfter: "5m" } as const
  }
  await using first = await open({ ...options, ...place("first"), backup: bucket.href })
  const { revision } = await first.set("a", "1")
  await eventually(() => first.status()).toMatchObject({
    backup: { url: bucket.href, ageMs: 0, revision, problem: null },
    replica: { criticalZones: ["west"] }
  })
  await first.close()
  await using second = await open({ ...options, ...place("second"), backup: { url: bucket.href } })
  assert.strictEqual((await second.get("a"))?.text(), "1")
})

it("requests to S3 go to the endpoint, signed for the region with the given keys", async () => {
  const seen: Array<IncomingHttpHeaders> = []
  await using server = createServer((request, response) => {
    seen.push(request.resume().headers)
    response.writeHead(403, { connection: "close" }).end("<Error><Code>InvalidAccessKeyId</Code></Error>")
  })
  await once(server.listen(0, host), "listening")
  const endpoint = `http://${host}:${(server.address() as AddressInfo).port}`
  const expiration = new Date(Date.now() + 3_600_000)
  const keys: BucketCredentials = { accessKeyId: "SHOP", secretAccessKey: "hidden", sessionToken: "today", expiration }
  for (const credentials of [keys, () => keys, () => Promise.resolve(keys)]) {
    const backup = { url: "s3://shop/kv", endpoint, region: "eu-west-1", credentials }
    await expect(open({ ...place("refused"), backup })).rejects.toThrow("InvalidAccessKeyId")
    expect(seen.splice(0)[0]).toMatchObject({
      "authorization": expect.stringMatching(/Credential=SHOP\/\d+\/eu-west-1\//),
      "x-amz-security-token": "today"
    })
  }
})

it("a directory is shared, has a quota, and leaves the signals alone", async () => {
  const listeners = process.listenerCount("SIGTERM")
  const options = { ...place("shared"), shared: true, signals: false, storage: { quotaBytes: 2 ** 26 } }
  await using one = await open(options)
  await using other = await open(options)
  await one.set("a", "1")
  assert.strictEqual((await other.get("a"))?.text(), "1")
  assert.strictEqual(process.listenerCount("SIGTERM"), listeners)
  await eventually(() => one.metrics()).toMatchObject({ quotaBytes: 2 ** 26, stateUsedBytes: expect.any(Number) })
  await expect(open(place("shared"))).rejects.toMatchObject({ code: "AlreadyOpened", holder: expect.any(String) })
})

it("a client's certificate gets a role, and both sides trace their calls", async () => {
  const exporter = new Sdk.InMemorySpanExporter()
  const provider = new Sdk.BasicTracerProvider({ spanProcessors: [new Sdk.SimpleSpanProcessor(exporter)] })
  const authority = makeIdentity(folder, "ca")
  const own = makeIdentity(folder, "node", { authority, names: `IP:${host}` })
  const guest = makeIdentity(folder, "guest", { authority })
  const tls = { certFile: own.cert, keyFile: own.key, clientCaFile: authority.cert, clientRole: "read" } as const
  await using node = await open({ ...place("tls"), http: { host, port: 0 }, tls, tracer: provider.getTracer("node") })
  const files = { caFile: authority.cert, certFile: guest.cert, keyFile: guest.key }
  await using client = await connect({ endpoints: [node.url!], ...files, tracer: provider.getTracer("client") })
  await node.set("a", "1")
  assert.strictEqual((await client.get("a"))?.text(), "1")
  await expect(client.set("a", "2")).rejects.toMatchObject({ code: "Forbidden" })
  const listTracers = () => new Set(exporter.getFinishedSpans().map((span) => span.instrumentationScope.name))
  await eventually(listTracers).toEqual(new Set(["node", "client"]))
})
