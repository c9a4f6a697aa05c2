/** Tests lists of any size against nodes of every version. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import * as http from "node:http"
import type * as net from "node:net"
import { listEntries } from "../../src/cli/commands/listEntries.ts"

const keys = Array.from({ length: 2500 }, (_, i) => `k${String(i).padStart(4, "0")}`)
const entryOf = (key: string) => ({
  key,
  value: "",
  createRevision: "1",
  modRevision: "1",
  version: 1,
  lease: null
})

/** Starts a server in place of a node, and returns its URL. */
const listening = (answer: (query: URLSearchParams, response: http.ServerResponse) => void) =>
  Effect.map(
    Effect.acquireRelease(
      Effect.callback<http.Server>((resume) => {
        const server = http.createServer((request, response) =>
          answer(new URL(request.url ?? "", "http://node").searchParams, response)
        )
        server.listen(0, "127.0.0.1", () => resume(Effect.succeed(server)))
      }),
      (server) => Effect.sync(() => server.close().closeAllConnections())
    ),
    (server) => `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`
  )

const page = (query: URLSearchParams, response: http.ServerResponse) => {
  const rest = keys.filter((key) => key > (query.get("after") ?? ""))
  const entries = rest.slice(0, Number(query.get("limit") ?? 1000)).map(entryOf)
  response.setHeader("content-type", "application/json")
  response.end(JSON.stringify({ revision: "9", entries, more: entries.length < rest.length }))
}

const refuse = (response: http.ServerResponse, status: number, code: string) =>
  response.writeHead(status).end(
    JSON.stringify({ type: "about:blank", title: "", status, detail: "no", code, applied: "no", retryAfterMs: 1 })
  )

const keysOf = (url: string, limit?: number) =>
  Effect.flatMap(
    listEntries({ urls: [url] }, {}, limit),
    (entries) => Effect.map(Stream.runCollect(entries), (all) => all.map(({ key }): string => key))
  )

describe("a list of any size", () => {
  for (
    const [members, status, code] of [
      ["from a node of the first release", 400, "InvalidRequest"],
      ["while a member runs the first release", 503, "DeadlineExceeded"]
    ] as const
  ) {
    it.live(`${members}, it is read in pages`, () =>
      Effect.scoped(Effect.gen(function*() {
        let refused = 0
        const url = yield* listening((query, response) => {
          if (!query.has("atRevision")) return page(query, response)
          refused++
          refuse(response, status, code)
        })
        assert.deepStrictEqual(yield* keysOf(url), keys)
        assert.strictEqual(refused, 1, "a refusal may take as long as the time limit of the call")
        assert.deepStrictEqual(yield* keysOf(url, 1200), keys.slice(0, 1200))
      })))
  }

  it.live("all pages have the revision of the first one", () =>
    Effect.scoped(Effect.gen(function*() {
      const revisions: Array<string | null> = []
      const url = yield* listening((query, response) => {
        revisions.push(query.get("atRevision"))
        page(query, response)
      })
      assert.deepStrictEqual(yield* keysOf(url, 2200), keys.slice(0, 2200))
      assert.deepStrictEqual(revisions, [null, "9", "9"])
    })))

  it.live("no entry is printed twice if the rest can only be had from an older node", () =>
    Effect.scoped(Effect.gen(function*() {
      const url = yield* listening((query, response) => {
        if (query.has("atRevision")) return page(query, response)
        response.writeHead(200, { "content-type": "application/x-ndjson", "distkv-revision": "9" })
        response.end(`${JSON.stringify(entryOf("k0000"))}\n`)
      })
      const seen: Array<string> = []
      const entries = yield* listEntries({ urls: [url] }, {}, undefined)
      const failure = yield* Effect.flip(Stream.runForEach(entries, ({ key }) => Effect.sync(() => seen.push(key))))
      assert.deepStrictEqual([failure._tag, seen], ["InvalidRequest", ["k0000"]])
    })))
})
