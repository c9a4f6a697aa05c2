/** Tests that the answers of transactions keep to the limit for unread replies. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { fakeService, FakeStore } from "./FakeDistKv.ts"
import { assertProblem, serving } from "./Harness.ts"
import { head, open } from "./RawClient.ts"

it.live("while many replies are unread, a large txn is 429 unless it writes", () => {
  const store = new FakeStore()
  store.put("large", new Uint8Array(256 * 1024), store.next())
  const fake = fakeService(store)
  const txn = () =>
    Effect.map(fake.get("large"), (entry) => ({ succeeded: true, revision: entry.revision, responses: [entry] }))
  return serving(({ ask, port }) =>
    Effect.gen(function*() {
      const post = (op: object) =>
        ask("POST /v1/txn", ["Content-Type: application/json"], JSON.stringify({ then: [op] }))
      const lazy = yield* open(port)
      lazy.socket.pause()
      // Behind a call that never ends, no reply reaches the socket.
      yield* lazy.send(head("GET /v1/kv", []) + head("GET /v1/kv/large", []).repeat(100))
      yield* Effect.repeat(ask("GET /v1/kv/large"), { until: ({ status }) => status === 429 })
      assertProblem(yield* post({ get: { key: "large" } }), 429, "Overloaded")
      assert.strictEqual((yield* post({ delete: { key: "large", previous: true } })).status, 200)
      lazy.socket.destroy()
    }), { replaced: { ...fake, list: () => Effect.never, txn: txn as never }, maxReplyBytes: 8 * 1024 * 1024 })
})
