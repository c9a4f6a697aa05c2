/** Tests the calls that read the past, return replaced entries, send whole ranges and compact the history. */
import { Compacted, type Revision } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Stream } from "effect"
import { fakeService, FakeStore } from "./FakeDistKv.ts"
import { assertProblem, entryJson, jsonOf, serving } from "./Harness.ts"
import { head, open } from "./RawClient.ts"

const lines = "Accept: application/x-ndjson"
const json = "Content-Type: application/json"

/** A service that notes the options of its reads. */
const noting = () => {
  const seen: Array<unknown> = []
  const service = fakeService(new FakeStore())
  const replaced: Partial<typeof service> = {
    get: (key, options) => {
      seen.push(options)
      return service.get(key, options)
    },
    list: (options) => {
      seen.push(options)
      return service.list(options)
    },
    entries: (options) => {
      seen.push(options)
      return service.entries(options)
    }
  }
  return { seen, replaced }
}

/** Reads a reply in chunks to its end: the head, and the content without the sizes of the chunks. */
const streamed = (port: number, line: string, headers: ReadonlyArray<string> = [lines]) =>
  Effect.scoped(Effect.gen(function*() {
    const connection = yield* open(port)
    yield* connection.send(head(line, [...headers, "Connection: close"]))
    yield* connection.end
    const [fields = "", ...chunks] = connection.text.split("\r\n\r\n")
    const content = chunks.join("\r\n\r\n")
    return {
      head: fields.toLowerCase(),
      isWhole: content.endsWith("0") || content.endsWith("0\r\n\r\n"),
      lines: content.split("\n").filter((text) => text.startsWith("{")).map((text) => JSON.parse(text))
    }
  }))

describe("reads of the past", () => {
  it.live("the revision reaches the store, for a key in the path and in the query, and for ranges", () => {
    const { replaced, seen } = noting()
    return serving(({ ask, port }) =>
      Effect.gen(function*() {
        yield* ask("GET /v1/kv/k?atRevision=7&timeout=1s")
        yield* ask("HEAD /v1/kv?key=k&atRevision=7&consistency=stale")
        yield* ask("GET /v1/kv?atRevision=7&count=true&prefix=k")
        yield* streamed(
          port,
          "GET /v1/kv?from=a&to=c&after=b&atRevision=7&keysOnly=true&reverse=true&consistency=lease"
        )
        assert.deepStrictEqual(seen.map((options) => JSON.parse(JSON.stringify(options))), [
          { atRevision: 7, timeout: 1000 },
          { atRevision: 7, consistency: "stale" },
          { atRevision: 7, count: true, prefix: "k" },
          // A service without copies says its revision first.
          {
            from: "a",
            to: "c",
            after: "b",
            atRevision: 7,
            keysOnly: true,
            reverse: true,
            consistency: "linearizable",
            limit: 1
          },
          {
            from: "a",
            to: "c",
            after: "b",
            atRevision: 0,
            keysOnly: true,
            reverse: true,
            consistency: "linearizable"
          }
        ])
      }), { replaced })
  })

  it.live("a past that is gone is 410, with the oldest revision that can be read", () => {
    const gone = new Compacted({ compactRevision: 9 as Revision })
    const fail = () => Effect.fail(gone as never)
    return serving(({ ask }) =>
      Effect.gen(function*() {
        for (
          const [line, ...headers] of [
            ["GET /v1/kv/k?atRevision=1"],
            ["GET /v1/kv?atRevision=1"],
            ["GET /v1/kv?atRevision=1", lines],
            ["POST /v1/cluster/compact", json]
          ] as const
        ) {
          const reply = yield* ask(line, headers, line.startsWith("POST") ? '{"revision":"1"}' : "")
          assertProblem(reply, 410, "Compacted", null)
          assert.strictEqual(JSON.parse(reply.body).compactRevision, "9", line)
        }
      }), { replaced: { get: fail, list: fail, compact: fail, entries: () => Stream.fail(gone) } })
  })

  it.live("parameters that a call does not have are refused", () =>
    serving(({ ask, store }) =>
      Effect.gen(function*() {
        for (
          const line of [
            "GET /v1/kv/k?atRevision=-1",
            "GET /v1/kv/k?atRevision=",
            "GET /v1/kv/k?count=true",
            "GET /v1/kv?atRevision=1.5",
            "GET /v1/kv?count=1",
            "PUT /v1/kv/k?atRevision=1",
            "DELETE /v1/kv/k?previous=1",
            "DELETE /v1/kv?prefix=k&previous=true",
            "DELETE /v1/kv?prefix=k&atRevision=1"
          ]
        ) assertProblem(yield* ask(line), 400, "InvalidRequest")
        assert.strictEqual(store.commands, 0)
      })
    ))
})

describe("a delete with previous", () => {
  it.live("returns the deleted entry, or null, whatever the preconditions", () =>
    serving(({ ask, store }) =>
      Effect.gen(function*() {
        const remove = (...headers: ReadonlyArray<string>) =>
          Effect.map(ask("DELETE /v1/kv/k?previous=true", headers), jsonOf)
        for (const headers of [[], ["If-Match: *"], ['If-Match: "1", "3", "5", "7"'], ['If-None-Match: "99"']]) {
          const revision = store.next()
          store.put("k", "v", revision)
          assert.deepStrictEqual(yield* remove(...headers), {
            revision: `${revision + 1}`,
            deleted: true,
            previous: entryJson("v", `${revision}`, 1, `${revision}`)
          })
        }
        const nothing = { revision: "8", deleted: false, previous: null }
        assert.deepStrictEqual(yield* remove(), nothing)
        assert.deepStrictEqual(yield* remove('If-None-Match: "99"'), nothing)
        assert.deepStrictEqual(jsonOf(yield* ask("DELETE /v1/kv/k")), { revision: "8", deleted: false })
      })
    ))
})

describe("a list as application/x-ndjson", () => {
  it.live("has every entry on a line, and then the revision and their number", () =>
    serving(({ port, store }) =>
      Effect.gen(function*() {
        for (let i = 0; i < 1500; i++) store.put(`k${String(i).padStart(4, "0")}`, "v\n", store.next())
        const all = yield* streamed(port, "GET /v1/kv?prefix=k")
        assert.match(all.head, /^http\/1.1 200 .*content-type: application\/x-ndjson/su)
        assert.include(all.head, "distkv-revision: 1500")
        assert.include(all.head, "distkv-consistency: linearizable")
        assert.isTrue(all.isWhole)
        assert.strictEqual(all.lines.length, 1501)
        assert.deepStrictEqual(all.lines[0], { ...entryJson("v\n", "1", 1), key: "k0000" })
        assert.deepStrictEqual(all.lines.at(-1), { revision: "1500", count: 1500 })
        const none = yield* streamed(port, "GET /v1/kv?prefix=x&consistency=stale")
        assert.include(none.head, "distkv-consistency: stale")
        assert.deepStrictEqual(none.lines, [{ revision: "1500", count: 0 }])
      })
    ))

  it.live("is sent only if it is preferred, and takes no limit", () =>
    serving(({ ask, port, store }) =>
      Effect.gen(function*() {
        store.put("k", "v", store.next())
        const others = ["*/*", "application/*", "application/json", "application/x-ndjson, application/json"]
        for (const accept of [...others, "application/json, application/x-ndjson;q=0.5", "application/x-ndjson;q=0"]) {
          assert.isFalse(jsonOf(yield* ask("GET /v1/kv", [`Accept: ${accept}`])).more, accept)
        }
        for (const accept of ["application/json;q=0.5, application/x-ndjson", "application/x-ndjson, */*"]) {
          assert.strictEqual((yield* streamed(port, "GET /v1/kv", [`Accept: ${accept}`])).lines.length, 2, accept)
        }
        for (const query of ["limit=1", "count=true", "unknown=1", "keysOnly=1"]) {
          assertProblem(yield* ask(`GET /v1/kv?${query}`, [lines]), 400, "InvalidRequest")
        }
        const headOnly = yield* ask("HEAD /v1/kv", [lines])
        assert.deepStrictEqual([headOnly.status, headOnly.headers.get("content-type")], [200, "application/x-ndjson"])
        assert.strictEqual((yield* ask("GET /v1/kv?key=k", [lines])).body, "v")
      })
    ))

  it.live("has no last line and no regular end if it fails in its midst", () =>
    Effect.gen(function*() {
      const store = new FakeStore()
      store.put("a", "v", store.next())
      const arrived = yield* Deferred.make<never, Compacted>()
      const entries = () =>
        Stream.concat(Stream.fromIterable(store.entries.values()), Stream.fromEffect(Deferred.await(arrived)))
      yield* serving(({ port }) =>
        Effect.gen(function*() {
          const connection = yield* open(port)
          yield* connection.send(head("GET /v1/kv", [lines]))
          yield* connection.until(() => connection.text.includes('"key":"a"') || undefined)
          yield* Deferred.fail(arrived, new Compacted({ compactRevision: store.revision }))
          yield* connection.end
          assert.notInclude(connection.text, '"count"')
          assert.isFalse(connection.text.endsWith("0\r\n\r\n"))
        }), { replaced: { entries } })
    }))

  it.live("is refused while the node sends 64 others for the same caller, and served again after them", () =>
    serving(({ ask, port }) =>
      Effect.gen(function*() {
        yield* Effect.scoped(Effect.gen(function*() {
          const connections = yield* Effect.replicateEffect(open(port), 64)
          for (const connection of connections) {
            yield* connection.send(head("GET /v1/kv", [lines]))
            yield* connection.until(() => connection.text.includes('"key":"a"') || undefined)
          }
          assertProblem(yield* ask("GET /v1/kv", [lines]), 429, "Overloaded")
          assert.strictEqual((yield* ask("GET /v1/kv")).status, 200)
        }))
        yield* Effect.repeat(ask("HEAD /v1/kv", [lines]), { until: ({ status }) => status === 200 })
      }), {
      replaced: {
        entries: () => {
          const store = new FakeStore()
          store.put("a", "v", store.next())
          return Stream.concat(Stream.fromIterable(store.entries.values()), Stream.never)
        }
      }
    }))
})

describe("a compaction", () => {
  it.live("takes the revision as a number or as text, and answers with it", () => {
    const seen: Array<unknown> = []
    return serving(({ ask }) =>
      Effect.gen(function*() {
        const compact = (body: string) => ask("POST /v1/cluster/compact?timeout=2s", [json], body)
        assert.deepStrictEqual(jsonOf(yield* compact('{"revision":"12"}')), { compactRevision: "12" })
        assert.deepStrictEqual(jsonOf(yield* compact('{"revision":13}')), { compactRevision: "13" })
        for (const body of ["{}", '{"revision":-1}', '{"revision":"x"}', '{"revision":1,"all":true}', "12"]) {
          assertProblem(yield* compact(body), 400, "InvalidRequest")
        }
        assertProblem(yield* ask("POST /v1/cluster/compact", [], '{"revision":1}'), 415, "InvalidRequest")
        assert.deepStrictEqual(seen, [[12, 2000], [13, 2000]])
      }), {
      replaced: {
        compact: (revision, options) => {
          seen.push([revision, options?.timeout])
          return Effect.succeed({ compactRevision: revision as Revision })
        }
      }
    })
  })
})
