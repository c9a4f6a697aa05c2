/** A service blocks its event loop while its node leads two other processes. */
import { DistKv } from "@distkv/core"
import { ServerLayer } from "@distkv/server"
import { assert, it } from "@effect/vitest"
import { Context, Effect, Exit, Fiber, Layer, References, Scope } from "effect"
import * as path from "node:path"
import { logInto } from "../network/ReachableNode.ts"
import { startNode, temporaryDirectory } from "../process/TestNode.ts"
import { once, secret } from "../replicas/Replicas.ts"
import { blockDuring, inThread } from "./Threads.ts"

it.live("a leader goes on while its service is blocked for 3 s, and the service loses its lock", () =>
  Effect.gen(function*() {
    const directory = yield* temporaryDirectory
    const layer = ServerLayer.layer({ ...inThread(path.join(directory, "own")), secret })
    const kv = Context.get(yield* Layer.build(Layer.provide(layer, logInto([]))), DistKv)
    const { address, nodeId } = yield* kv.status
    const flags = ["--join", address, "--election-timeout", "1s"]
    const join = (name: string) => startNode(path.join(directory, name), flags, { env: { DISTKV_SECRET: secret } })
    const [other] = yield* Effect.all([join("second"), join("third")], { concurrency: 2 })
    yield* once("three voters", kv.members.list, (all) => all.filter(({ standing }) => standing === "voter").length > 2)
    yield* other.serves
    yield* kv.transferLeadership(nodeId, { timeout: "1 minute" })
    const lock = yield* kv.lock("job", { ttl: "2 seconds", timeout: "1 minute" })
    const { term } = yield* kv.status
    const calls = [kv.set("a", "1", { timeout: 2500 }), kv.list({ consistency: "stale", timeout: 10 })] as const
    const waiting = yield* Effect.forkChild(Effect.all(calls, { concurrency: 2 }), { startImmediately: true })
    // The calls leave at the end of a turn.
    for (let turn = 0; turn < 3; turn++) yield* Effect.yieldNow

    yield* blockDuring("outlast", other.ready.http)

    // Their deadlines have passed, but their answers came in time.
    yield* Fiber.join(waiting)
    yield* Effect.andThen(lock.lost, lock.release)
    yield* kv.set("a", "2", { timeout: "1 minute" })
    const after = yield* kv.status
    assert.deepStrictEqual([after.leader, after.term], [nodeId, term])
  }))

it.live("a leader in a thread hands over before it closes", () =>
  Effect.gen(function*() {
    const directory = yield* temporaryDirectory
    const scope = yield* Scope.fork(yield* Effect.scope)
    const logged: Array<string> = []
    // A leader waits one election timeout for its successor, whose disk may be busy.
    const options = { ...inThread(path.join(directory, "own")), secret, electionTimeout: 30_000, heartbeat: 100 }
    const layer = ServerLayer.layer(options).pipe(
      Layer.provide([logInto(logged), Layer.succeed(References.MinimumLogLevel, "Debug")])
    )
    const kv = Context.get(yield* Layer.buildWithScope(layer, scope), DistKv)
    const flags = ["--join", (yield* kv.status).address, "--election-timeout", "30s", "--heartbeat", "100ms"]
    const join = (name: string) => startNode(path.join(directory, name), flags, { env: { DISTKV_SECRET: secret } })
    yield* Effect.all([join("second"), join("third")], { concurrency: 2 })
    yield* once("three voters", kv.members.list, (all) => all.filter(({ standing }) => standing === "voter").length > 2)

    logged.length = 0
    yield* Scope.close(scope, Exit.void)
    assert.include(logged.join("\n"), "Leader -> Follower")
  }))
