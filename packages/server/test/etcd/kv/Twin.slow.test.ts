/**
 * Sends the same random requests to a node and to a real etcd, and compares the answers. It runs if `DISTKV_ETCD` names
 * the program `etcd`, version 3.4 or later. `npm run judges -- twin` sets that.
 */
import { drawPort, end, listSeeds, spawnEtcd } from "@distkv/harness"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { connect, onEtcd } from "../Etcd.ts"
import { leases, RandomRequests } from "./RandomRequests.ts"
import { ask, get, send } from "./Requests.ts"

const etcdProgram = process.env["DISTKV_ETCD"]

const startEtcd = Effect.gen(function*() {
  const port = yield* Effect.promise(drawPort)
  const peer = `127.0.0.1:${yield* Effect.promise(drawPort)}`
  const directory = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "distkv-etcd-"))),
    (path) => Effect.sync(() => rmSync(path, { recursive: true }))
  )
  const member = { name: "twin", dataDir: join(directory, "twin"), url: `http://127.0.0.1:${port}`, peer }
  yield* Effect.acquireRelease(
    Effect.sync(() => spawnEtcd(member, [member], ["--unsafe-no-fsync"], etcdProgram)),
    (child) => Effect.promise(() => end(child))
  )
  const client = yield* connect(port)
  yield* Effect.retry(send(client, get("a")), { schedule: Schedule.spaced("100 millis"), times: 300 })
  return client
})

const compareAnswers = (seed: number) =>
  onEtcd(function*(node) {
    const etcd = yield* startEtcd
    for (const id of leases) {
      yield* etcd.call("Lease.LeaseGrant", { ID: id, TTL: 3600 })
      yield* node.kv.leases.grant({ id, ttl: "1 hour" })
    }
    const requests = new RandomRequests(seed)
    for (let i = 0; i < 2000; i++) {
      const request = requests.next()
      const [expected, actual] = yield* Effect.all([ask(etcd, request), ask(node, request)], { concurrency: 2 })
      assert.strictEqual(actual, expected, `request ${i}: ${JSON.stringify(request)}\n`)
      requests.observe(expected)
    }
  })

describe.skipIf(etcdProgram === undefined)("beside a real etcd", () => {
  it.live.each(listSeeds(5))("a node gives the same answers, seed %i", compareAnswers, 600_000)
})
