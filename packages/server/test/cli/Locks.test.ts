/** `distkv locks`, against a node in memory. */
import { DistKv, LockHolder } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import { hostname } from "node:os"
import { HttpServer } from "../../src/HttpServer.ts"
import { onNode } from "../http/Harness.ts"
import { runInProcess } from "./InProcess.ts"

const locks = Effect.fnUntraced(function*(args: ReadonlyArray<string> = [], env: Record<string, string> = {}) {
  const { status, stderr, stdout } = yield* runInProcess(["locks", "--endpoint", (yield* HttpServer).url, ...args], {
    env
  })
  return { status, stderr, lines: stdout.split("\n").slice(0, -1) }
})

const namesIn = ({ lines }: { readonly lines: ReadonlyArray<string> }) => lines.map((line) => JSON.parse(line).name)

it.live("locks shows holders and waiters, also of older programs, and escapes their text", () =>
  onNode(() =>
    Effect.scoped(Effect.gen(function*() {
      const kv = yield* DistKv
      assert.deepStrictEqual(yield* locks(), { status: 0, stderr: "", lines: [] })
      const own = yield* kv.lock("a")
      yield* kv.leases.grant({ id: 10, ttl: "1 hour" })
      yield* kv.set("lock/a/a", "", { lease: 10 })
      yield* kv.set("lock/a/ff", "does not compete")
      const hostile = { host: "\u001b[31m\n" }
      const other = yield* Effect.provideService(kv.lock("a/\u001b[1m", { permits: 2 }), LockHolder, hostile)
      const rows = (yield* locks()).lines.map((line) => line.replace(/\d{4}-\S+Z/, "T").split(/ +/).join(" "))
      assert.deepStrictEqual(rows, [
        "NAME STATE HOST PID REQUESTED TOKEN LEASE",
        `a holds ${hostname()} ${process.pid} T ${own.token} ${own.lease}`,
        `a waits unknown - - ${own.token + 1} 10`,
        `a/\\u001b[1m holds \\u001b[31m\\n - T ${other.token} ${other.lease}`
      ])
      const [first] = (yield* locks(["--json"])).lines.map((line) => JSON.parse(line))
      assert.deepStrictEqual(first.waiters, [{ key: "lock/a/a", lease: "10", token: `${own.token + 1}`, holder: null }])
      assert.closeTo(Date.parse(first.holders[0].holder.requestedAt), Date.now(), 600_000)
      // A waiter is not shown as the holder because the prefix finds only its entry.
      assert.deepStrictEqual((yield* locks(["a/a"])).lines, [])
    }))
  ))

it.live("locks has every lock of a large range, and with a token those within its prefixes", () =>
  onNode((_ask, client) =>
    Effect.gen(function*() {
      const kv = yield* DistKv
      yield* kv.leases.grant({ id: 10, ttl: "1 hour" })
      const names = Array.from({ length: 2500 }, (_, i) => `n${String(i).padStart(4, "0")}`)
      yield* Effect.forEach(names, (name) => kv.set(`lock/${name}/a`, "", { lease: 10 }), { concurrency: 500 })
      assert.deepStrictEqual(namesIn(yield* locks(["--json"])), names)
      assert.deepStrictEqual(namesIn(yield* locks(["--json", "n001"])), names.slice(10, 20))
      const prefixes = ["lock/n2499/", "lock/n000", "lock/n0001/", "other"]
      const { token } = yield* client.tokens.create({ name: "app", role: "read", prefixes })
      const env = { DISTKV_TOKEN: Redacted.value(token) }
      assert.deepStrictEqual(namesIn(yield* locks(["--json"], env)), [...names.slice(0, 10), "n2499"])
      assert.include((yield* locks(["n1"], env)).stderr, "prefix")
    })
  ))
