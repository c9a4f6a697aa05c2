/** Tests `distkv lock` and `distkv elect` as real processes, against a node in this one. */
import { DistKv, DistKvLayer } from "@distkv/core"
import { HttpServer } from "@distkv/server"
import { assert, layer } from "@effect/vitest"
import { Effect, Layer, Option } from "effect"
import { eventually, patience, type Program, spawnProgram, testLimitMs } from "./TestNode.ts"

const start = (words: string, ...more: ReadonlyArray<string>) =>
  Effect.flatMap(
    HttpServer,
    ({ url }) => spawnProgram([...words.split(" "), ...more], { env: { DISTKV_ENDPOINT: url }, input: "input" })
  )

const run = (...args: Parameters<typeof start>) => Effect.flatMap(start(...args), ({ ended }) => ended)

const printed = (program: Program, text: string) =>
  eventually(text, patience, Effect.sync(() => program.stdout().includes(text) || undefined), program.stderr)

const countOf = (prefix: string) => DistKv.use((kv) => Effect.map(kv.list({ prefix }), ({ entries }) => entries.length))

/** A child in a process group of its own. It shares the output, so `ended` waits for it too. */
const withChild = (trap: string) =>
  `set -m; (${trap} echo started; sleep 120; echo survived) & wait; sleep 120; echo survived`

const node = HttpServer.layerBound({ port: 0 }).pipe(Layer.provideMerge(DistKvLayer.memory))

layer(node, { excludeTestServices: true })("lock and elect", (it) => {
  it.effect("pass on arguments, input, the token and the exit status", () =>
    Effect.gen(function*() {
      const script = 'echo "$DISTKV_LOCK_TOKEN $DISTKV_LOCK_KEY $(cat) $*"; exit 42'
      const { status, stderr, stdout } = yield* run("lock a -- sh -c", script, "sh", "--help", "--", "$HOME;")
      assert.strictEqual(status, 42, stderr)
      assert.match(stdout, /^\d+ lock\/a\/[0-9a-f]+ input --help -- \$HOME;\n$/)
      assert.strictEqual((yield* run("lock a -- ./no-such-command")).status, 127)
      assert.strictEqual((yield* run("elect a -- echo true")).status, 2)
      assert.strictEqual(yield* countOf("lock/a/"), 0)
    }), testLimitMs)

  it.effect(
    "leave the queue after --wait or a signal, and forward signals to the command",
    () =>
      Effect.gen(function*() {
        const holder = yield* start("lock b -- bash -c", `trap 'exit 9' TERM; ${withChild("")}`)
        yield* printed(holder, "started")
        const late = yield* run("lock b --wait 0s --json -- echo ran")
        assert.deepStrictEqual([late.status, late.stdout, JSON.parse(late.stderr).code], [1, "", "LockTimeout"])
        const waiter = yield* start("lock b -- echo ran")
        yield* eventually("it waits", patience, Effect.map(countOf("lock/b/"), (count) => count === 2 || undefined))
        yield* waiter.signal("SIGINT")
        assert.include(yield* waiter.ended, { signal: "SIGINT", stdout: "" })
        yield* holder.signal("SIGTERM")
        assert.include(yield* holder.ended, { status: 9, stdout: "started\n" })
        assert.strictEqual(yield* countOf("lock/b/"), 0)
      }),
    testLimitMs
  )

  it.effect(
    "end the command and its children when the lock is lost, even if they ignore SIGTERM",
    () =>
      Effect.gen(function*() {
        const holder = yield* start("lock c --ttl 12s -- bash -c", withChild("trap '' TERM;"))
        yield* printed(holder, "started")
        yield* (yield* DistKv).deleteRange({ prefix: "lock/c/" })
        assert.include(yield* holder.ended, { status: 8, stdout: "started\n" })
        assert.include(holder.stderr(), 'lock "c" was lost')
      }),
    testLimitMs
  )

  it.effect("take the command and its children with them when they are killed", () =>
    Effect.gen(function*() {
      // Once the program forwards a signal, it has named the session to its watchdog.
      const holder = yield* start(
        "elect d v -- bash -c",
        `trap 'go=1' USR2; kill -USR2 $PPID; until [ $go ]; do sleep 0.05; done; ${withChild("")}`
      )
      yield* printed(holder, "started")
      yield* holder.signal("SIGKILL")
      assert.strictEqual((yield* holder.ended).stdout, "started\n")
    }), testLimitMs)

  it.effect("lead without a command until they are stopped", () =>
    Effect.gen(function*() {
      const leader = yield* start("elect e here")
      yield* printed(leader, "\n")
      const { token, value } = Option.getOrThrow(yield* (yield* DistKv).election("e").leader)
      assert.strictEqual(new TextDecoder().decode(value), "here")
      yield* leader.signal("SIGTERM")
      assert.include(yield* leader.ended, { status: 0, stdout: `elected, with token ${token}\n` })
      assert.strictEqual(yield* countOf("election/e/"), 0)
    }), testLimitMs)
})
