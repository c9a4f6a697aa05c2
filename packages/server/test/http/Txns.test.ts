/** Tests `POST /v1/txn` as other HTTP clients use it. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { assertProblem, jsonOf, onNode } from "./Harness.ts"

const json = ["Content-Type: application/json"]
const line = "POST /v1/txn"

/** Some fields of an entry. */
interface EntryJson {
  readonly key: string
  readonly value: string
  readonly lease: string | null
  readonly ttl: number | null
}

const base64 = (text: string) => Buffer.from(text).toString("base64")

describe("transactions over HTTP", () => {
  it.live("revisions are text, and accepted as numbers too", () =>
    onNode((ask) =>
      Effect.gen(function*() {
        const set = JSON.stringify({ then: [{ set: { key: "k", value: base64("1"), previous: true } }] })
        const { revision, ...rest } = jsonOf(yield* ask(line, json, set))
        assert.deepStrictEqual(rest, { succeeded: true, responses: [{ created: true, previous: null }] })
        const entry = {
          key: "k",
          value: base64("1"),
          createRevision: revision,
          modRevision: revision,
          version: 1,
          lease: null,
          ttl: null
        }
        for (const operand of [revision, Number(revision)]) {
          const guard = { key: "k", target: "modRevision", op: "=", operand }
          const read = { if: [guard], then: [{ get: { key: "k", atRevision: operand } }, { get: { key: "no" } }] }
          const reply = yield* ask(line, json, JSON.stringify(read))
          assert.deepStrictEqual(jsonOf(reply), { succeeded: true, revision, responses: [entry, null] })
          assert.strictEqual(reply.headers.get("distkv-revision"), revision)
        }
        const list = { if: [{ empty: { prefix: "k" } }], else: [{ list: { prefix: "k", count: true } }] }
        assert.deepStrictEqual(jsonOf(yield* ask(line, json, JSON.stringify(list))), {
          succeeded: false,
          revision,
          responses: [{ entries: [entry], more: false, count: 1 }]
        })
      })
    ), 20_000)

  it.live("a repeated request with an idempotency key is executed once", () =>
    onNode((ask) =>
      Effect.gen(function*() {
        const { session } = jsonOf(yield* ask("POST /v1/sessions"))
        const headers = [...json, `Idempotency-Key: ${String(session)}:1`]
        const body = JSON.stringify({ then: [{ set: { key: "k", value: "" } }, { delete: { key: "no" } }] })
        const first = jsonOf(yield* ask(line, headers, body))
        yield* ask("DELETE /v1/kv/k")
        assert.deepStrictEqual(jsonOf(yield* ask(line, headers, body)), first)
        assert.strictEqual((yield* ask("GET /v1/kv/k")).status, 404)
        assertProblem(yield* ask(line, headers, '{"then":[{"delete":{"key":"k"}}]}'), 409, "InvalidRequest")
        const outcome = jsonOf(yield* ask(`GET /v1/cluster/outcome?session=${String(session)}&sequence=1`))
        assert.deepStrictEqual(outcome, { outcome: "applied", revision: first["revision"], succeeded: true })
      })
    ), 20_000)

  it.live(
    "a set can name a lease, as text or number, and a time to live",
    () =>
      onNode((ask) =>
        Effect.gen(function*() {
          jsonOf(yield* ask("POST /v1/leases", json, '{"ttl":"1h","id":"7"}'))
          const sets = [
            { set: { key: "a", value: base64("1"), lease: "7" } },
            { set: { key: "b", value: base64("1"), lease: 7 } },
            { set: { key: "c", value: base64("1"), ttl: "1h" } },
            { set: { key: "d", value: base64("1"), ttl: 3_600_000 } }
          ]
          yield* ask(line, json, JSON.stringify({ then: sets }))
          const keep = [
            { set: { key: "a", value: "", keepLease: true, keepValue: true } },
            { set: { key: "c", value: base64("2"), keepLease: true } },
            { list: {} }
          ]
          const { responses } = jsonOf(yield* ask(line, json, JSON.stringify({ then: keep })))
          const { entries } = (responses as ReadonlyArray<{ readonly entries: ReadonlyArray<EntryJson> }>)[2]!
          assert.deepStrictEqual(entries.map(({ key, lease, ttl, value }) => [key, value, lease, ttl]), [
            ["a", base64("1"), "7", null],
            ["b", base64("1"), "7", null],
            ["c", base64("2"), null, 3_600_000],
            ["d", base64("1"), null, 3_600_000]
          ])
          const gone = yield* ask(line, json, '{"then":[{"set":{"key":"a","value":"","lease":"8"}}]}')
          assertProblem(gone, 404, "LeaseNotFound")
          assert.include(gone.body, '"lease":"8"')
          assertProblem(
            yield* ask(line, json, '{"then":[{"set":{"key":"e","value":"","keepLease":true}}]}'),
            412,
            "CompareFailed"
          )
        })
      ),
    20_000
  )

  it.live(
    "a limit may be text, and a refusal names the field that is wrong",
    () =>
      onNode((ask) =>
        Effect.gen(function*() {
          const limited = '{"then":[{"list":{"limit":"1"}},{"deleteRange":{"all":true,"limit":"1"}}]}'
          assert.strictEqual((yield* ask(line, json, limited)).status, 200)
          const wrong = {
            atRevison: { then: [{ get: { key: "k", atRevison: 1 } }] },
            reverse: { else: [{ list: { reverse: "yes" } }] },
            key: { then: [{ delete: { key: "" } }] },
            prefx: { if: [{ empty: { prefx: "k" } }] },
            operand: { if: [{ key: "k", target: "value", op: "=", operand: "no base64!" }] }
          }
          for (const [field, txn] of Object.entries(wrong)) {
            assert.include((yield* ask(line, json, JSON.stringify(txn))).body, field)
          }
        })
      ),
    20_000
  )

  it.live("what is misspelled or contradictory is refused", () =>
    onNode((ask) =>
      Effect.gen(function*() {
        const set = { set: { key: "k", value: "" } }
        const refused: ReadonlyArray<unknown> = [
          { than: [] },
          { then: [{ put: set.set }] },
          { then: [{ ...set, get: { key: "k" } }] },
          { then: [{ set: { ...set.set, ttl: "soon" } }] },
          { then: [{ set: { ...set.set, ttl: "5s", lease: "7" } }] },
          { then: [{ set: { ...set.set, lease: 0 } }] },
          { then: [{ set: { ...set.set, ifRevision: 1 } }] },
          { then: [{ set: { key: "k", value: base64("1"), keepValue: true } }] },
          { then: [{ set: { key: "k", value: "no base64!" } }] },
          { then: [set, set] },
          { then: [{ deleteRange: {} }] },
          { if: [{ key: "k", target: "size", op: "=", operand: 1 }] },
          { if: [{ key: "k", target: "version", op: ">=", operand: 1 }] },
          { if: [{ key: "k", target: "version", op: "=", operand: -1 }] },
          []
        ]
        for (const txn of refused) assertProblem(yield* ask(line, json, JSON.stringify(txn)), 400, "InvalidRequest")
        assertProblem(yield* ask(line, [], "{}"), 415, "InvalidRequest")
        assertProblem(yield* ask(`${line}?previous=true`, json, "{}"), 400, "InvalidRequest")
        assertProblem(yield* ask(line, [...json, 'If-Match: "1"'], "{}"), 412, "InvalidRequest")
        assert.strictEqual((yield* ask("GET /v1/kv/k")).status, 404)
      })
    ), 20_000)
})
