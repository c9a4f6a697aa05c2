/** One caller holds what it can, and another one is served all the same. */
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { HeartbeatMs } from "../../src/http/serving/OpenAnswer.ts"
import { type Guarded, onGuarded, operator } from "../access/Guarded.ts"
import { exchange, head, open, type RawConnection } from "../http/RawClient.ts"
import { eventually, patience } from "../process/TestNode.ts"

const MiB = 1024 * 1024

const bearer = (token: string | null): ReadonlyArray<string> => token === null ? [] : [`Authorization: Bearer ${token}`]

const request = (token: string | null, line: string, body?: unknown): string => {
  if (body === undefined) return head(line, bearer(token))
  const text = JSON.stringify(body)
  return head(line, [...bearer(token), "Content-Type: application/json", `Content-Length: ${text.length}`]) + text
}

const sending = (port: number, text: string) => Effect.tap(open(port), ({ send }) => send(text))
const sendingUnread = (port: number, text: string) =>
  Effect.tap(open(port), ({ send, socket }) => Effect.andThen(Effect.sync(() => socket.pause()), send(text)))

const metric = ({ port }: Guarded, name: string) =>
  Effect.map(
    exchange(port, "GET /metrics", bearer(operator)),
    ({ body }) => Number(new RegExp(`^distkv_${name} (.+)$`, "m").exec(body)![1])
  )
const untilMetric = (node: Guarded, name: string, holds: (value: number) => boolean) =>
  eventually(name, patience, Effect.map(metric(node, name), (value) => holds(value) || undefined))

/** A socket that does not read learns of its end only when it writes. */
const untilCut = (connection: RawConnection) =>
  eventually(
    "the connection is closed",
    Duration.seconds(30),
    Effect.sync(() => {
      connection.socket.write("\r\n")
      return connection.closed || undefined
    })
  )

/** The memory in use. Buffers are freed by the collection after the one that finds them. */
const countUsedBytes = (): number => {
  setFlagsFromString("--expose-gc")
  for (let i = 0; i < 2; i++) runInNewContext("gc()")
  const { arrayBuffers, heapUsed } = process.memoryUsage()
  return arrayBuffers + heapUsed
}

const watchesOf = (count: number, watch: object) => ({
  watches: Array.from({ length: count }, (_, i) => ({ id: `${i}`, ...watch }))
})

describe("a token that takes all it can", () => {
  // fails-with: one-pool-for-all-callers
  it.live("leaves calls for other tokens, and for the operator who revokes it", () =>
    onGuarded(function*(node) {
      const [reader, other] = [yield* node.create("reader", "read"), yield* node.create("other", "read")]
      yield* sending(node.port, request(reader, "GET /v1/kv?minRevision=999&timeout=60s").repeat(2100))
      const refused = Effect.map(node.ask(reader, "GET /v1/kv"), ({ status }) => status === 429 || undefined)
      yield* eventually("the reader is refused", patience, refused)
      assert.strictEqual((yield* node.ask(other, "GET /v1/kv")).status, 200)
      yield* node.tokens.revoke("reader")
    }))

  it.live("leaves streamed lists for others", () =>
    onGuarded(function*(node) {
      const [reader, other] = [yield* node.create("reader", "read"), yield* node.create("other", "read")]
      const lines = { headers: { accept: "application/x-ndjson" } }
      const list = head("GET /v1/kv?minRevision=999&timeout=60s", [...bearer(reader), "Accept: application/x-ndjson"])
      yield* sending(node.port, list.repeat(200))
      const refused = Effect.map(node.ask(reader, "GET /v1/kv", lines), ({ status }) => status === 429 || undefined)
      yield* eventually("the reader is refused", patience, refused)
      assert.strictEqual((yield* node.ask(other, "GET /v1/kv", lines)).status, 200)
    }))

  // fails-with: reads-ahead-without-limit
  it.live("reads few present entries for watches whose client does not read", () =>
    onGuarded(function*(node) {
      const reader = yield* node.create("reader", "read")
      yield* node.kv.set("a", new Uint8Array(MiB))
      const before = (yield* node.kv.metrics).reads
      const countReads = Effect.map(node.kv.metrics, ({ reads }) => reads - before)
      const body = watchesOf(64, { key: "a", initial: true })
      // Behind a call that waits, nothing of the stream reaches the socket.
      const waiting = request(reader, "GET /v1/kv/a?minRevision=999&timeout=60s")
      yield* sendingUnread(node.port, waiting + request(reader, "POST /v1/watch", body))
      // A node that reads too much closes the connection, so a poll may miss its reply bytes.
      const hasRead = Effect.zipWith(
        metric(node, "http_reply_bytes"),
        countReads,
        (bytes, reads) => bytes > 4 * MiB || reads > 12 || undefined
      )
      yield* eventually("the node has read ahead", patience, hasRead)
      assert.isAtMost(yield* countReads, 12)
      const { text } = yield* Effect.tap(
        sending(node.port, request(operator, "POST /v1/watch", watchesOf(8, { key: "a", initial: true }))),
        (stream) => stream.until(() => stream.text.split("event: started").length > 8 || undefined)
      )
      assert.notInclude(text.slice(-1000), "Overloaded")
    }, { maxReplyBytes: 32 * MiB }))

  // fails-with: progress-at-any-rate
  it.live("gets progress for many watches no sooner than their number in milliseconds", () =>
    onGuarded(function*(node) {
      const began = performance.now()
      const stream = yield* sending(
        node.port,
        request(null, "POST /v1/watch", watchesOf(50, { key: "a", progress: "1ms" }))
      )
      yield* stream.until(() => stream.text.split('"id":"49"').length > 21 || undefined)
      // The last watch has begun, and has had 20 messages of progress.
      assert.isAtLeast(performance.now() - began, 18 * 50)
    }))

  // fails-with: keeps-sent-answers
  it.live("keeps no answers with its idle connections", () =>
    onGuarded(function*(node) {
      yield* node.kv.set("a", new Uint8Array(MiB))
      const before = countUsedBytes()
      for (let i = 0; i < 30; i++) {
        const { reply } = yield* sending(node.port, request(null, "HEAD /v1/kv?prefix=a"))
        assert.strictEqual((yield* reply(true)).status, 200)
      }
      assert.isBelow(countUsedBytes() - before, 15 * MiB)
    }))

  // fails-with: observers-copy-values
  it.live("keeps one copy of a candidate's value for all its observers", () =>
    onGuarded(function*(node) {
      const { id: lease } = yield* node.kv.leases.grant({ id: 1, ttl: "1 hour" })
      yield* node.kv.set("election/a/1", new Uint8Array(MiB / 4), { lease })
      const before = countUsedBytes()
      for (let i = 0; i < 100; i++) {
        const observer = yield* sending(node.port, head("GET /v1/elections/a", ["Accept: text/event-stream"]))
        yield* observer.until(() => observer.text.endsWith("}}\n\n\r\n") || undefined)
        observer.text = ""
      }
      assert.isBelow(countUsedBytes() - before, 15 * MiB)
    }))

  // fails-with: connections-first-come
  it.live.each(["a token", "no token"])(
    "gives up connections for others, with %s",
    (kind) =>
      onGuarded(function*(node) {
        const reader = yield* node.create("reader", "read")
        const holding = request(kind === "a token" ? reader : null, "GET /v1/whoami")
        const take = Effect.flatMap(sending(node.port, holding), ({ reply }) => Effect.exit(reply()))
        for (let i = 0; i < 45; i++) yield* take
        for (let i = 0; i < 3; i++) {
          const connection = yield* sending(node.port, request(operator, "GET /v1/whoami"))
          assert.strictEqual((yield* connection.reply()).status, 200)
        }
        assert.strictEqual((yield* exchange(node.port, "GET /livez")).status, 200)
        assert.isAtMost(yield* metric(node, "http_connections"), 40)
      }, { maxConnections: 40 })
  )
})

// fails-with: strangers-have-a-full-share
it.live("unread pages of callers without a token take a sixteenth of the memory for replies", () =>
  onGuarded(function*(node) {
    const reader = yield* node.create("reader", "read")
    yield* node.kv.set("a", new Uint8Array(100_000))
    const { text: { length } } = yield* node.ask(null, "GET /")
    // Less than the share of a token, but far more than the 36 MiB that the buffers of two sockets can grow to.
    const stranger = yield* sendingUnread(node.port, request(null, "GET /").repeat(Math.ceil(80 * MiB / length)))
    yield* untilCut(stranger)
    assert.strictEqual((yield* node.ask(reader, "GET /v1/kv/a")).status, 200)
    assert.strictEqual((yield* node.ask(null, "GET /")).status, 200)
  }, { maxReplyBytes: 128 * MiB, writeTimeout: "10 minutes" }))

describe("a revocation", () => {
  // fails-with: revoked-reads-wait-on
  it.live("ends the reads that wait", () =>
    onGuarded(function*(node) {
      yield* node.create("other", "read")
      const reader = yield* node.create("reader", "read")
      const later = "minRevision=999&timeout=60s"
      const lines = [
        `GET /v1/kv/a?${later}`,
        `GET /v1/kv?${later}`,
        "GET /v1/kv/a?consistency=stale&atRevision=999&timeout=60s"
      ]
      const waiting = yield* Effect.forEach(lines, (line) => sending(node.port, request(reader, line)))
      yield* untilMetric(node, "http_requests_in_flight", (count) => count === lines.length + 1)
      yield* node.tokens.revoke("reader")
      for (const { reply } of waiting) assert.strictEqual((yield* Effect.timeout(reply(), "30 seconds")).status, 401)
    }))

  // fails-with: forgets-ended-streams
  it.live("closes a stream whose client does not read, after the time for a reply", () =>
    onGuarded(function*(node) {
      yield* node.create("other", "read")
      const reader = yield* node.create("reader", "read")
      // One revision is one piece, and this one is more than the buffers of both sockets hold.
      for (let i = 0; i < 15; i++) yield* node.kv.set(`b${i}`, new Uint8Array(MiB))
      const lazy = yield* sendingUnread(node.port, request(reader, "GET /v1/watch?prefix=b&previous=true"))
      yield* untilMetric(node, "watches", (count) => count === 1)
      yield* node.kv.deleteRange({ prefix: "b" })
      yield* untilMetric(node, "http_reply_bytes", (bytes) => bytes > 15 * MiB)
      yield* node.tokens.revoke("reader")
      yield* untilCut(lazy)
      yield* untilMetric(node, "http_reply_bytes", (bytes) => bytes === 0)
    }, { writeTimeout: "200 millis" }))
})

it.live("a 401 names an invalid token, and nothing of the cluster", () =>
  onGuarded(function*(node) {
    yield* node.create("other", "read")
    for (const [token, error] of [[null, ""], ["dkv_unknown", ', error="invalid_token"']] as const) {
      const { headers } = yield* node.ask(token, "GET /v1/whoami")
      assert.strictEqual(headers.get("www-authenticate"), `Bearer realm="distkv"${error}`)
      for (const line of ["GET /v1/whoami", "GET /v1/kv?a=%", "OPTIONS /livez", "GET /readyz?other"]) {
        const names = [...(yield* node.ask(token, line)).headers.keys()]
        assert.deepStrictEqual(names.filter((name) => name.startsWith("distkv-")), [], line)
      }
    }
  }))

// fails-with: silent-event-streams
it.live("idle event streams send comments, and forbid proxies to change them", () =>
  onGuarded(function*({ port }) {
    const texts = [
      request(null, "GET /v1/watch?key=a"),
      request(null, "POST /v1/watch", watchesOf(2, { key: "a" })),
      head("GET /v1/elections/a", ["Accept: text/event-stream"])
    ]
    for (const text of texts) {
      const stream = yield* sending(port, text)
      yield* Effect.timeout(stream.until(() => stream.text.split("\r\n:\n\n").length > 2 || undefined), "30 seconds")
      assert.include(stream.text, "Cache-Control: no-store, no-transform\r\n")
    }
  }).pipe(Effect.provideService(HeartbeatMs, 10)))
