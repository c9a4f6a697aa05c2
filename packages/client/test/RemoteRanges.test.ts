/** Tests how a client reads a whole range from several nodes, and several keys at one revision. */
import { DistKv } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Stream } from "effect"
import type * as http from "node:http"
import { getMany } from "../src/http/GetMany.ts"
import { readRange, RemoteDistKv } from "../src/index.ts"
import { listening } from "./listening.ts"

const lineOf = (key: string) =>
  `{"key":"${key}","value":"","createRevision":"1","modRevision":"1","version":1,"lease":null,"ttl":null}\n`

const begin = (response: http.ServerResponse, revision = "7") =>
  response.writeHead(200, { "content-type": "application/x-ndjson", "distkv-revision": revision })

/** Reads a range. `received` is called for each entry. */
const keysOf = (
  endpoints: ReadonlyArray<string>,
  options: Parameters<typeof readRange>[1] = {},
  received: (key: string) => void = () => undefined
) =>
  readRange(endpoints, options).pipe(
    Stream.map(({ key }): string => key),
    Stream.tap((key) => Effect.sync(() => received(key))),
    Stream.runCollect
  )

describe("a range", () => {
  it.live("is read on at another node from the last entry, at the same revision", () =>
    Effect.scoped(Effect.gen(function*() {
      const seen: Array<string> = []
      let sending: http.ServerResponse | undefined
      const first = yield* listening(seen, (_, response) => {
        sending = begin(response)
        response.write(lineOf("a") + lineOf("b"))
      })
      const second = yield* listening(seen, (_, response) => {
        begin(response).end(`${lineOf("c")}{"revision":"7","count":1}\n`)
      })
      const read = keysOf([first, second], { to: "x", keysOnly: true }, (key) => key === "b" && sending?.destroy())
      assert.deepStrictEqual(yield* read, ["a", "b", "c"])
      assert.deepStrictEqual(seen, [
        "/v1/kv?to=x&keysOnly=true",
        "/v1/kv?to=x&keysOnly=true&after=b&atRevision=7"
      ])
    })))

  it.live("fails if no node can send the rest, and if it ends without its last line", () =>
    Effect.scoped(Effect.gen(function*() {
      const seen: Array<string> = []
      // The first reply has an entry, and neither has a last line.
      const node = yield* listening(seen, (_, response) => {
        begin(response).end(seen.length === 1 ? lineOf("a") : "")
      })
      const failure = yield* Effect.flip(keysOf([node]))
      assert.strictEqual(failure._tag, "Unreachable")
      assert.deepStrictEqual(seen, ["/v1/kv", "/v1/kv?after=a&atRevision=7", "/v1/kv?after=a&atRevision=7"])
    })))

  it.live.each(["{", lineOf("c").replace('""', '"a!Gk="')])(
    "gives the entries before the unreadable line %#",
    (line) =>
      Effect.gen(function*() {
        const [seen, values] = [[] as Array<string>, [] as Array<ArrayBufferLike>]
        const node = yield* listening(seen, (_, response) => {
          const first = seen.length === 1 ? lineOf("a").replace('""', '"/wA="') + lineOf("b") : ""
          begin(response).end(`${first}${line.trim()}\n{"revision":"7","count":3}\n`)
        })
        const read = Stream.runForEach(
          readRange([node], {}),
          ({ value }) => Effect.sync(() => values.push(value.buffer))
        )
        assert.strictEqual((yield* Effect.flip(read))._tag, "Unreachable")
        assert.deepStrictEqual(values.map((buffer) => [...new Uint8Array(buffer)]), [[255, 0], []])
      })
  )

  it.live("is not taken from a reply of another type", () =>
    Effect.scoped(Effect.gen(function*() {
      const node = yield* listening([], (_, response) => {
        response.setHeader("content-type", "application/json")
        response.end('{"revision":"7","entries":[],"more":false}')
      })
      const failure = yield* Effect.flip(keysOf([node]))
      assert.strictEqual(failure._tag, "Unreachable")
    })))
})

describe("several keys", () => {
  it.live("are read with one request", () =>
    Effect.scoped(Effect.gen(function*() {
      const seen: Array<string> = []
      const node = yield* listening(seen, (_, response) => {
        response.end(`{"succeeded":true,"revision":"4","responses":[${lineOf("a")},null]}`)
      })
      const kv = Context.get(yield* Layer.build(RemoteDistKv.layer({ endpoints: [node], webSocket: false })), DistKv)
      const { entries, revision } = yield* kv.getMany(["a", "b"])
      assert.deepStrictEqual<unknown>([entries.map((entry) => entry && entry.key), revision], [["a", null], 4])
      assert.deepStrictEqual(seen.map((target) => target.split("?")[0]), ["/v1/txn"])
    })))

  it.live("are not read further once they are too large", () =>
    Effect.gen(function*() {
      let reads = 0
      const headers = new Headers({ etag: '"1"', "distkv-consistency": "stale" })
      for (const name of ["create-revision", "version", "revision"]) headers.set(`distkv-${name}`, "4")
      const reply = { status: 200, headers, body: new Uint8Array(1024 * 1024) }
      const client = { ask: () => Effect.as(Effect.sync(() => reads++), reply) }
      const keys = Array.from({ length: 128 }, () => "a")
      assert.strictEqual((yield* Effect.flip(getMany(client, keys, { consistency: "stale" })))._tag, "InvalidRequest")
      assert.isBelow(reads, 32)
    }))

  it.live("are read again if the history is cut in between", () =>
    Effect.scoped(Effect.gen(function*() {
      const seen: Array<string> = []
      let revision = 4
      const node = yield* listening(seen, (request, response) => {
        const at = new URL(request.url ?? "", "http://node").searchParams.get("atRevision")
        if (at === "4") {
          revision = 5
          const gone = { type: "about:blank", title: "Gone", status: 410, detail: "gone", code: "Compacted" }
          return void response.writeHead(410).end(JSON.stringify({ ...gone, applied: null, compactRevision: "5" }))
        }
        response.writeHead(200, {
          etag: '"1"',
          "distkv-create-revision": "1",
          "distkv-version": "1",
          "distkv-revision": at ?? String(revision),
          "distkv-consistency": "linearizable"
        }).end("v")
      })
      const kv = Context.get(yield* Layer.build(RemoteDistKv.layer({ endpoints: [node], webSocket: false })), DistKv)
      const { entries, revision: read } = yield* kv.getMany(["a", "b"], { consistency: "lease" })
      assert.deepStrictEqual([entries.length, read], [2, 5])
      assert.deepStrictEqual(
        seen.map((target) => target.replace(/&consistency=lease/, "").replace(/[?&]timeout=\d+ms/, "")),
        [
          "/v1/kv?key=a",
          "/v1/kv?key=b&atRevision=4",
          "/v1/kv?key=a",
          "/v1/kv?key=b&atRevision=5"
        ]
      )
      const failure = yield* Effect.flip(kv.getMany(["a", "b"], { atRevision: 4 }))
      assert.strictEqual(failure._tag, "Compacted")
    })))
})
