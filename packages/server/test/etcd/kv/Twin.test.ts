/**
 * Sends the same random requests to a node and to a real etcd, and compares the answers. It runs if `DISTKV_ETCD` names
 * the program `etcd`, version 3.4 or later. `DISTKV_SEEDS` is the number of runs.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { type AddressInfo, createServer } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { connect, onEtcd } from "../Etcd.ts"
import { leases, RandomRequests } from "./RandomRequests.ts"
import { ask, get, send } from "./Requests.ts"

const program = process.env["DISTKV_ETCD"]
const seeds = Array.from({ length: Number(process.env["DISTKV_SEEDS"] ?? 5) }, (_, seed) => seed + 1)

const findFreePort = Effect.promise(async () => {
  const server = createServer().listen(0, "127.0.0.1")
  await once(server, "listening")
  const { port } = server.address() as AddressInfo
  await once(server.close(), "close")
  return port
})

const startEtcd = Effect.gen(function*() {
  const port = yield* findFreePort
  const [clients, peers] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${yield* findFreePort}`]
  const directory = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "distkv-etcd-"))),
    (path) => Effect.sync(() => rmSync(path, { recursive: true }))
  )
  const flags = [
    `--data-dir=${directory}`,
    `--listen-client-urls=${clients}`,
    `--advertise-client-urls=${clients}`,
    `--listen-peer-urls=${peers}`,
    `--initial-advertise-peer-urls=${peers}`,
    `--initial-cluster=default=${peers}`,
    "--unsafe-no-fsync"
  ]
  yield* Effect.acquireRelease(
    Effect.sync(() => spawn(program!, flags, { stdio: "ignore" })),
    (child) => Effect.promise(async () => child.kill("SIGKILL") && await once(child, "exit"))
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

describe.skipIf(program === undefined)("beside a real etcd", () => {
  it.live.each(seeds)("a node gives the same answers, seed %i", compareAnswers, 600_000)
})
