/** The routes of leases, and the options of a set that attach a key. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { fakeService, FakeStore } from "./FakeDistKv.ts"
import { assertProblem, jsonOf, onNode, serving } from "./Harness.ts"

const json = ["Content-Type: application/json"]

describe("leases", () => {
  it.live("are granted, kept alive, shown, listed and revoked", () =>
    serving(({ ask }) =>
      Effect.gen(function*() {
        const granted = { id: "9007199254740991", ttl: 1500 }
        assert.deepStrictEqual(
          jsonOf(yield* ask("POST /v1/leases", json, `{"ttl":"30s","id":"${granted.id}"}`)),
          granted
        )
        assert.deepStrictEqual(jsonOf(yield* ask("POST /v1/leases", json, '{"ttl":1500,"id":5}')), {
          ...granted,
          id: "5"
        })
        assert.deepStrictEqual(jsonOf(yield* ask("POST /v1/leases/7/keepalive")), { ttl: 1500 })
        assert.deepStrictEqual(jsonOf(yield* ask("POST /v1/leases/keepalive", json, '{"ids":["7",8]}')), {
          leases: [{ id: "7", ttl: 1500 }, { id: "8", ttl: null }]
        })
        assert.deepStrictEqual(jsonOf(yield* ask("GET /v1/leases/7")), {
          id: "7",
          ttl: 1500,
          remainingMs: 900,
          keys: ["a"]
        })
        assert.deepStrictEqual(jsonOf(yield* ask("GET /v1/leases")), { leases: [{ id: "7", ttl: 1500 }] })
        assert.deepStrictEqual(jsonOf(yield* ask("DELETE /v1/leases/7")), { revision: "0", deleted: 0 })
      })
    ))

  it.live("are listed in pages that tell whether there are more", () =>
    onNode((ask, client) =>
      Effect.gen(function*() {
        for (const id of [3, 1, 2]) yield* client.leases.grant({ id, ttl: 60_000 })
        const page = (query: string) => Effect.map(ask(`GET /v1/leases?${query}`), jsonOf)
        const leases = (...ids: Array<string>) => ids.map((id) => ({ id, ttl: 60_000 }))
        assert.deepStrictEqual(yield* page("limit=2"), { leases: leases("1", "2"), more: true })
        assert.deepStrictEqual(yield* page("limit=2&after=1"), { leases: leases("2", "3"), more: false })
        assert.deepStrictEqual(yield* page("after=3"), { leases: [], more: false })
        assertProblem(yield* ask("GET /v1/leases?limit=10001"), 400, "InvalidRequest")
      })
    ))

  it.live("that do not exist are 404, and bad ids and times 400", () =>
    serving(({ ask }) =>
      Effect.gen(function*() {
        const gone = yield* ask("POST /v1/leases/8/keepalive")
        assertProblem(gone, 404, "LeaseNotFound")
        assert.include(gone.body, '"lease":"8"')
        for (const line of ["GET /v1/leases/x", "GET /v1/leases/0", "DELETE /v1/leases/-1", "GET /v1/leases?id=7"]) {
          assertProblem(yield* ask(line), 400, "InvalidRequest")
        }
        for (
          const body of ['{"ttl":"soon"}', "{}", '{"ttl":"5s","id":"x"}', '{"ttl":"5s","owner":"me"}', '{"ttl":0}']
        ) {
          assertProblem(yield* ask("POST /v1/leases", json, body), 400, "InvalidRequest")
        }
      })
    ))

  it.live("are not kept alive by a bad request, and the answer names its flaw", () =>
    serving(({ ask }) =>
      Effect.gen(function*() {
        const flaws = [
          ["x/keepalive", "", "whole number"],
          ["9007199254740992/keepalive", "", "whole number"],
          ["7/keepalive?ttl=5s", "", "unknown parameter"],
          ["keepalive?timeout=soon", '{"ids":[7]}', "timeout"],
          ["keepalive", '{"ids":[7', "invalid JSON at line 1, column 10"],
          ["keepalive", '{"ids":[7,"07"]}', "ids[1]"],
          ["keepalive", JSON.stringify({ ids: Array.from({ length: 4097 }, () => 7) }), "at most 4096"]
        ] as const
        for (const [path, body, flaw] of flaws) {
          const answer = yield* ask(`POST /v1/leases/${path}`, json, body)
          assertProblem(answer, 400, "InvalidRequest")
          assert.include(answer.body, flaw)
        }
        assertProblem(yield* ask("POST /v1/leases/keepalive", [], '{"ids":[7]}'), 415, "InvalidRequest")
        assert.deepStrictEqual(jsonOf(yield* ask("POST /v1/leases/7/keepalive?timeout=1s", json, "{}")), { ttl: 1500 })
      })
    ))

  it.live("reach the store with a set, and so does a time to live", () => {
    const seen: Array<unknown> = []
    const service = fakeService(new FakeStore())
    const set = ((key, value, options) => {
      seen.push(options)
      return service.set(key, value, options)
    }) as typeof service.set
    return serving(({ ask }) =>
      Effect.gen(function*() {
        for (const query of ["lease=7", "keepLease=true", "keepLease=true&keepValue=true", "ttl=90s", ""]) {
          assert.strictEqual((yield* ask(`PUT /v1/kv/k?${query}`, [], "")).status, 200)
        }
        assert.deepStrictEqual(JSON.parse(JSON.stringify(seen)), [
          { lease: 7 },
          { keepLease: true },
          { keepLease: true, keepValue: true },
          { ttl: JSON.parse(JSON.stringify((seen[3] as { ttl: unknown }).ttl)) },
          {}
        ])
        assert.include(String((seen[3] as { ttl: unknown }).ttl), "90000")
      }), { replaced: { set } })
  })
})
