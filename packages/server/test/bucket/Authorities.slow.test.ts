/** A server on loopback whose certificate comes from an authority of the test's own. */
import { makeIdentity } from "@distkv/harness"
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { once } from "node:events"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { createServer, type Server } from "node:https"
import type { AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { openBucket } from "../../src/bucket/openBucket.ts"

const folder = mkdtempSync(join(tmpdir(), "distkv-authorities-"))
let server: Server
let closesUsedConnections = false

beforeAll(async () => {
  makeIdentity(folder, "other")
  const { cert, key } = makeIdentity(folder, "s3", { authority: makeIdentity(folder, "own"), names: "IP:127.0.0.1" })
  const used = new WeakSet<object>()
  server = createServer({ cert: readFileSync(cert), key: readFileSync(key) }, ({ socket }, response) => {
    if (closesUsedConnections && used.has(socket)) socket.destroy()
    else response.end("stored")
    used.add(socket)
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
})

afterAll(() => {
  server.close().closeAllConnections()
  rmSync(folder, { recursive: true })
})

/** What a read gives, after the warnings. */
const readWith = (bundle: string | undefined): Promise<string> => {
  vi.stubEnv("AWS_CA_BUNDLE", bundle === undefined ? undefined : join(folder, bundle))
  onTestFinished(() => void vi.unstubAllEnvs())
  const endpoint = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  const said: Array<unknown> = []
  return openBucket({ url: "s3://shop/kv", endpoint, credentials: { accessKeyId: "id", secretAccessKey: "key" } }).pipe(
    Effect.flatMap((bucket) => bucket.read("a")),
    Effect.match({ onFailure: ({ message }) => message, onSuccess: (bytes) => new TextDecoder().decode(bytes) }),
    Effect.map((result) => [...said, result].join("\n")),
    Effect.provide(Logger.layer([Logger.make(({ message }) => said.push(message))])),
    Effect.runPromise
  )
}

it("trusts the authority in AWS_CA_BUNDLE", async () => {
  expect(await readWith("own.crt")).toBe("stored")
})

it("keeps the process's fetch, which may use a proxy, for a server that it trusts", async () => {
  vi.stubGlobal("fetch", () => Promise.resolve(new Response("through the proxy")))
  onTestFinished(() => void vi.unstubAllGlobals())
  expect(await readWith("other.crt")).toBe("through the proxy")
})

it("takes a new connection if the server has closed the last one", async () => {
  closesUsedConnections = true
  onTestFinished(() => void (closesUsedConnections = false))
  for (let i = 0; i < 3; i++) expect(await readWith("own.crt")).toBe("stored")
})

it.each([undefined, "other.crt"])("names the variable if the authority is unknown (%s)", async (bundle) => {
  expect(await readWith(bundle)).toMatch(/^the certificate of https:.* is not trusted .*set AWS_CA_BUNDLE/)
})

it.each(["missing.crt", "own.key"])("warns of a file that has no certificate (%s)", async (bundle) => {
  expect(await readWith(bundle)).toMatch(/^AWS_CA_BUNDLE is ignored, since .*\nthe certificate of /)
})
