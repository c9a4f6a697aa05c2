/** Tests how a client watches over several nodes. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import type * as http from "node:http"
import { watchRange } from "../src/index.ts"
import { listening } from "./listening.ts"

const line = (type: string, revision: number, more = "") => `{"type":"${type}","revision":"${revision}"${more}}\n`
const changes = (revision: number) => line("changes", revision, ',"events":[{"type":"delete","key":"a"}]')
const failed = (code: string) =>
  `{"type":"failed","problem":{"type":"about:blank","title":"","status":503,"detail":"","code":"${code}",` +
  '"applied":"no","compactRevision":"7"}}\n'

const begin = (response: http.ServerResponse) => response.writeHead(200, { "content-type": "application/x-ndjson" })

/** The first messages as text. `received` is called for each. */
const first = (
  count: number,
  endpoints: ReadonlyArray<string>,
  options: Parameters<typeof watchRange>[2] = {},
  received: (message: string) => void = () => undefined
) =>
  watchRange(endpoints, { prefix: "a" }, options).pipe(
    Stream.map(({ _tag, revision }) => `${_tag} ${revision}`),
    Stream.tap((message) => Effect.sync(() => received(message))),
    Stream.take(count),
    Stream.runCollect
  )

describe("a watch over several nodes", () => {
  it.live("goes on at another node after the last change, and begins only once", () =>
    Effect.scoped(Effect.gen(function*() {
      const seen: Array<string> = []
      let sending: http.ServerResponse | undefined
      const one = yield* listening(seen, (_, response) => {
        sending = begin(response)
        response.write(line("started", 4) + changes(6))
      })
      const two = yield* listening(seen, (_, response) => {
        begin(response).write(line("started", 5) + changes(7) + failed("NoLeader"))
      })
      const three = yield* listening(seen, (_, response) => void begin(response).write(line("started", 8) + changes(8)))
      const watched = first(4, [one, two, three], {}, (message) => message === "Changes 6" && sending?.destroy())
      assert.deepStrictEqual(yield* watched, ["Started 4", "Changes 6", "Changes 7", "Changes 8"])
      assert.deepStrictEqual(seen, [
        "/v1/watch?prefix=a&progress=2000ms",
        "/v1/watch?prefix=a&progress=2000ms&sinceRevision=7",
        "/v1/watch?prefix=a&progress=2000ms&sinceRevision=8"
      ])
    })))

  it.live("reports no progress of a node that is behind the changes delivered so far", () =>
    Effect.scoped(Effect.gen(function*() {
      const one = yield* listening([], (_, response) => void begin(response).end(line("started", 4) + changes(6)))
      const two = yield* listening([], (_, response) => {
        begin(response).write(line("started", 5) + line("progress", 5) + line("progress", 6))
      })
      assert.deepStrictEqual(yield* first(3, [one, two], { progress: 50 }), ["Started 4", "Changes 6", "Progress 6"])
    })))

  it.live("reads the rest of the present entries at another node, as of the same revision", () =>
    Effect.scoped(Effect.gen(function*() {
      const seen: Array<string> = []
      const entry = (key: string) =>
        `{"key":"${key}","value":"","createRevision":"1","modRevision":"1","version":1,"lease":null,"ttl":null}`
      const one = yield* listening(seen, (_, response) => {
        begin(response).end(line("present", 4, `,"entries":[${entry("a1")}]`))
      })
      const two = yield* listening(seen, (request, response) => {
        if (request.url?.startsWith("/v1/watch") === true) {
          return void begin(response).write(line("started", 5) + changes(5))
        }
        response.writeHead(200, { "content-type": "application/x-ndjson", "distkv-revision": "4" })
        response.end(`${entry("a2")}\n{"revision":"4","count":1}\n`)
      })
      const watched = yield* first(4, [one, two], { initial: true })
      assert.deepStrictEqual(watched, ["Present 4", "Present 4", "Started 4", "Changes 5"])
      assert.deepStrictEqual(seen, [
        "/v1/watch?prefix=a&progress=2000ms&initial=true",
        "/v1/kv?prefix=a&after=a1&atRevision=4",
        "/v1/watch?prefix=a&progress=2000ms&sinceRevision=5"
      ])
    })))

  it.live("fails if the history is gone, or if no node answers at first", () =>
    Effect.scoped(Effect.gen(function*() {
      const one = yield* listening([], (_, response) =>
        void begin(response).end(line("started", 4) + failed("Compacted")))
      assert.strictEqual((yield* Effect.flip(first(2, [one])))._tag, "Compacted")
      const closed = yield* listening([], (_, response) =>
        void response.destroy())
      assert.strictEqual((yield* Effect.flip(first(1, [closed])))._tag, "Unreachable")
    })))

  it.live("learns that the history is gone although the last node is down", () =>
    Effect.scoped(Effect.gen(function*() {
      for (const sent of [line("started", 4), line("present", 4, ',"entries":[]')]) {
        const seen: Array<string> = []
        const one = yield* listening(seen, (_, response) =>
          void (seen.length === 1 ? begin(response).end(sent) : response.destroy()))
        const problem = JSON.stringify(JSON.parse(failed("Compacted")).problem)
        const two = yield* listening([], (_, response) =>
          void response.writeHead(410).end(problem))
        assert.strictEqual((yield* Effect.flip(first(2, [one, two], { initial: true })))._tag, "Compacted")
      }
    })))

  it.live("does not go on in another cluster at the same address", () =>
    Effect.scoped(Effect.gen(function*() {
      const seen: Array<string> = []
      const one = yield* listening(seen, (_, response) => {
        response.writeHead(200, { "distkv-cluster": `c${seen.length}`, "distkv-revision": "4" })
        response.end(line("started", 4) + (seen.length === 1 ? "" : changes(5)))
      })
      assert.strictEqual((yield* Effect.flip(first(2, [one])))._tag, "Compacted")
    })))
})
