import { isFull } from "@distkv/harness"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { startCluster } from "../../process/TestCluster.ts"
import { temporaryDirectory, testLimitMs } from "../../process/TestNode.ts"
import { connect } from "../Etcd.ts"
import { ask, compare, errors, get, put, send, txn } from "./Requests.ts"

const largest = (fill: string): Buffer => Buffer.alloc(1.5 * 1024 * 1024, fill)

describe.skipIf(!isFull)("etcd's KV on real nodes", () => {
  it.live(
    "takes the largest values at a follower, and compacts on all nodes",
    () =>
      Effect.scoped(Effect.gen(function*() {
        const flags = ["--etcd", "--election-timeout", "10s"]
        const cluster = yield* startCluster(yield* temporaryDirectory, ["a", "b"], { flags })
        const leaderId = yield* cluster.leader
        const reach = (id: string) => connect(Number(new URL(cluster.nodes.get(id)!.ready.http).port))
        const [leader, follower] = [yield* reach(leaderId), yield* reach(leaderId === "a" ? "b" : "a")]
        const key = "k".repeat(1024)
        yield* send(follower, put(key, largest("1")))
        assert.isTrue(
          largest("1").equals((yield* send(follower, put(key, largest("2"), { prev_kv: true }))).prev_kv.value)
        )
        const swap = txn([compare(key, "mod_revision", "=", 3)], [put(key, largest("3"))], [get(key)])
        assert.isTrue((yield* send(follower, swap)).succeeded)
        assert.isTrue(largest("3").equals((yield* send(follower, swap)).responses[0].response_range.kvs[0].value))
        const { responses } = yield* send(follower, txn([], [get(key), put(key, largest("4"))]))
        assert.isTrue(largest("3").equals(responses[0].response_range.kvs[0].value))
        // A node answers a write only after it has applied it.
        assert.isTrue(largest("4").equals((yield* send(follower, get(key, { serializable: true }))).kvs[0].value))
        yield* send(leader, { compact: { revision: 4 } })
        assert.strictEqual(yield* ask(follower, get(key, { revision: 3 })), errors.compacted)
        assert.isTrue(largest("3").equals((yield* send(follower, get(key, { revision: 4 }))).kvs[0].value))
      })),
    testLimitMs
  )
})
