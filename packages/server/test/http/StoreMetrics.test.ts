import { DistKv } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { eventually, patience } from "../process/TestNode.ts"
import { onNode } from "./Harness.ts"

it.live("the metrics count watches, leases, keys with a time to live, transactions and the history", () =>
  onNode((ask) =>
    Effect.gen(function*() {
      const kv = yield* DistKv
      const post = (path: string, body: string) => ask(`POST ${path}`, ["Content-Type: application/json"], body)
      yield* Effect.forkChild(Stream.runDrain(kv.watch({ prefix: "other" })))
      for (const [id, ttl] of [[1, "1s"], [2, "1h"], [3, "1h"], [4, "1h"]]) {
        assert.strictEqual((yield* post("/v1/leases", JSON.stringify({ id, ttl }))).status, 200)
      }
      yield* ask("DELETE /v1/leases/4")
      for (const [key, ttl] of Object.entries({ a: 1000, b: 1000, c: 3_600_000 })) yield* kv.set(key, "v", { ttl })
      const create =
        '{"if":[{"key":"t","target":"version","op":"=","operand":0}],"then":[{"set":{"key":"t","value":""}}]}'
      for (let i = 0; i < 3; i++) yield* post("/v1/txn", create)
      const expired = Effect.map(kv.metrics, ({ keys, store }) => keys === 2 && store?.leases === 2 ? true : undefined)
      yield* eventually("the short lease and keys end", patience, expired)
      const { revision } = yield* kv.status
      yield* kv.compact(revision)
      yield* kv.set("key", "value")
      assert.includeMembers((yield* ask("GET /metrics")).body.split("\n"), [
        "distkv_watches 1",
        "distkv_leases 2",
        "distkv_leases_expired_total 1",
        "distkv_ttl_keys 1",
        "distkv_ttl_keys_expired_total 2",
        'distkv_txns_total{result="succeeded"} 1',
        'distkv_txns_total{result="failed"} 2',
        `distkv_kv_revision ${revision + 1}`,
        `distkv_history_compact_revision ${revision}`,
        "distkv_history_bytes 8"
      ])
    })
  ))
