/** Tests lists of any size against servers in place of a node. */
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
  lease: null,
  ttl: null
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
  it.live("fails if a later page cannot be read at the revision of the first one", () =>
    Effect.scoped(Effect.gen(function*() {
      const url = yield* listening((query, response) =>
        query.has("atRevision") ? refuse(response, 400, "InvalidRequest") : page(query, response)
      )
      assert.strictEqual((yield* Effect.flip(keysOf(url, 1200)))._tag, "InvalidRequest")
    })))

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
})
