/** Mistakes and crowds get a clear word, and no flood. */
import { getEventListeners } from "node:events"
import { readdirSync } from "node:fs"
import { assert, it, onTestFinished, vi } from "vitest"
import { connect, type LogEntry, open } from "../src/index.ts"
import { closeAtEnd, makeDirectory, openForTest, rejection } from "./Stores.ts"

const logInto = (lines: Array<string>) =>
  ({ logLevel: "warn", log: ({ message }: LogEntry) => void lines.push(message) }) as const

it.each([
  ["raft", "hots", { raft: { port: 0, hots: "x" } }],
  ["http", "token", { http: { port: 0, token: "x" } }],
  ["tls", "cert", { http: { port: 0 }, tls: { cert: "x" } }],
  ["httpLimits", "maxConections", { http: { port: 0 }, httpLimits: { maxConnections: 99, maxConections: 1 } }],
  ["settings", "checkpointByte", { settings: { checkpointByte: 1 } }],
  ["settings.limits", "valuBytes", { settings: { limits: { valueBytes: 999, valuBytes: 1 } } }],
  ["settings.start", "peer", { settings: { start: { peer: [] } } }],
  ["storage", "lag", { storage: { segmentBytes: 2 ** 24, lag: "lmdb" } }],
  ["transport", "maxClient", { transport: { maxClients: 9, maxClient: 1 } }],
  ["backup", "endpont", { backup: { url: "file:///dev/null/none", endpont: "x" } }]
])("%s refuses the misspelt option %s, before a file is made", async (owner, name, nested) => {
  for (const thread of [false, true]) {
    const dataDir = makeDirectory()
    const { message } = await rejection("InvalidRequest", open({ dataDir, thread, ...nested } as never))
    assert.include(message, `${owner} has no option "${name}"`)
    assert.isEmpty(readdirSync(dataDir))
  }
}, 120_000)

it("a log function that rejects is reported on standard error", async () => {
  const printed = vi.spyOn(console, "error").mockImplementation(() => undefined)
  onTestFinished(() => printed.mockRestore())
  const log = (): unknown => Promise.reject(new Error("no collector"))
  const kv = await openForTest({ memory: true, log })
  await kv.transaction((tx) => void tx.get("left open"))
  assert.include(printed.mock.calls.join(), "no collector")
})

it("credentials of the wrong type are refused by their name", async () => {
  const { url } = await openForTest({ dataDir: makeDirectory(), http: { port: 0 }, logLevel: "none" })
  for (const [name, value] of [["token", null], ["token", 7], ["tokenFile", null], ["ca", null], ["ca", 7]] as const) {
    assert.include((await rejection("InvalidRequest", connect({ endpoints: [url!], [name]: value }))).message, name)
  }
})

it("calls that share a signal share one listener, and all are aborted", async () => {
  const kv = await openForTest()
  const controller = new AbortController()
  const { signal } = controller
  await using _held = await kv.lock("l", { signal })
  assert.isEmpty(getEventListeners(signal, "abort"))
  const calls = Array.from(
    { length: 20 },
    (_, i) => rejection("Aborted", i % 2 === 0 ? kv.lock("l", { signal }) : kv.get("k", { signal, minRevision: 9999 }))
  )
  assert.lengthOf(getEventListeners(signal, "abort"), 1)
  controller.abort()
  await Promise.all(calls)
  assert.isEmpty(getEventListeners(signal, "abort"))
})

it("locks that cannot be released log a few warnings", async () => {
  const lines: Array<string> = []
  const node = await openForTest({ dataDir: makeDirectory(), http: { port: 0 }, logLevel: "none" })
  const kv = closeAtEnd(await connect({ endpoints: [node.url!], ...logInto(lines) }))
  await Promise.all(Array.from({ length: 100 }, (_, i) => kv.lock(`l${i}`, { timeout: "60s" })))
  await node.close()
  await kv.close()
  assert.lengthOf(lines.filter((line) => line.includes("could not revoke")), 3)
}, 120_000)
