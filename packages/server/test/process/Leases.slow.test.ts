/** Tests leases and times to live with real processes: on the command line, and over the loss of nodes. */
import { RemoteDistKv } from "@distkv/client"
import { DistKv } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Duration, Effect, Fiber } from "effect"
import * as path from "node:path"
import { runCommand } from "./Commands.ts"
import { startCluster } from "./TestCluster.ts"
import { eventually, startNode, temporaryDirectory, testLimitMs } from "./TestNode.ts"

it.live("keys end with a lease or a time to live from the command line", () =>
  Effect.gen(function*() {
    const node = yield* startNode(path.join(yield* temporaryDirectory, "n1"), ["--node-id", "n1", "--bootstrap"])
    yield* node.serves
    const env = { DISTKV_ENDPOINT: node.ready.http }
    const run = (...args: ReadonlyArray<string>) => runCommand(args, { env })
    assert.strictEqual((yield* run("lease", "grant", "1h", "--id", "7")).stdout, "lease 7 lasts 3600s at a time\n")
    assert.strictEqual((yield* run("lease", "grant", "1h", "--id", "7")).status, 1)
    assert.strictEqual((yield* run("set", "a", "1", "--lease", "7")).status, 0)
    assert.strictEqual((yield* run("set", "b", "1", "--ttl", "500ms")).status, 0)
    assert.strictEqual((yield* run("set", "c", "1", "--ttl", "1s", "--lease", "7")).status, 2)
    const attach = new TextEncoder().encode('{"then":[{"set":{"key":"d","value":"","lease":"7"}}]}')
    assert.strictEqual((yield* runCommand(["txn", "-"], { env, input: attach })).status, 0)
    assert.match((yield* run("lease", "keepalive", "7")).stdout, /^lease 7 lasts 3600s from now on\n$/)
    assert.match((yield* run("lease", "show", "7")).stdout, /^ends in .*, of 3600s\na\nd\n$/)
    assert.strictEqual((yield* run("lease", "list", "--json")).stdout, '[{"id":"7","ttl":3600000}]\n')
    assert.strictEqual((yield* run("lease", "list", "--after", "7", "--limit", "1")).stdout, "")
    assert.strictEqual((yield* run("lease", "revoke", "7")).stdout, "revoked, with 2 keys\n")
    const gone = yield* run("lease", "revoke", "7", "--json")
    assert.strictEqual(gone.status, 1)
    assert.strictEqual(JSON.parse(gone.stderr).code, "LeaseNotFound")
    const empty = Effect.map(run("list"), ({ stdout }) => stdout === "" ? true : undefined)
    yield* eventually("all keys are gone", Duration.seconds(20), empty, node.stderr)
  }), testLimitMs)

it.live(
  "a lease that a client holds outlives the node that it asks, and ends with the client",
  () =>
    Effect.gen(function*() {
      const cluster = yield* startCluster(yield* temporaryDirectory, ["n1", "n2", "n3"])
      const leader = yield* cluster.leader
      const ids = [leader, ...[...cluster.nodes.keys()].filter((id) => id !== leader)]
      const endpoints = ids.map((id) => cluster.nodes.get(id)!.ready.http)
      const holder = Effect.scoped(Effect.gen(function*() {
        const kv = yield* DistKv
        const lease = yield* kv.lease({ ttl: "4 seconds" })
        yield* kv.set("held", "1", { lease: lease.id })
        const left = yield* kv.leases.grant({ ttl: "4 seconds" })
        yield* kv.set("left", "1", { lease: left.id })
        const lost = yield* Effect.forkChild(lease.lost)
        // The client asks this node first, and it leads.
        yield* cluster.nodes.get(leader)!.signal("SIGKILL")
        const isGone = Effect.map(Effect.result(kv.get("left")), (found) => found._tag === "Failure" ? true : undefined)
        yield* eventually("the lease that nobody keeps alive ends", Duration.seconds(60), isGone, cluster.logs)
        assert.strictEqual((yield* kv.get("held")).leaseId, lease.id)
        assert.isUndefined(lost.pollUnsafe())
        yield* Fiber.interrupt(lost)
      }))
      yield* Effect.provide(holder, RemoteDistKv.layer({ endpoints }))
      const found = yield* Effect.result(DistKv.use((kv) => kv.get("held"))).pipe(
        Effect.provide(RemoteDistKv.layer({ endpoints: endpoints.slice(1) }))
      )
      assert.strictEqual(found._tag, "Failure")
    }),
  testLimitMs
)
