/** The start and the end of a node's thread. */
import { Discovery, DistKv, type ServiceError } from "@distkv/core"
import { isFull } from "@distkv/harness"
import { ServerLayer, type ServerOptions } from "@distkv/server"
import { lockDirectory } from "@distkv/storage-lmdb"
import { assert, describe, it } from "@effect/vitest"
import { Config, Context, Effect, Exit, Fiber, Layer, Scope, Stream } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { pathToFileURL } from "node:url"
import { logInto, until } from "../network/ReachableNode.ts"
import { spawnProgram, temporaryDirectory } from "../process/TestNode.ts"
import { makeForwarder, once, secret } from "../replicas/Replicas.ts"
import { findChild, inThread, nextWorker } from "./Threads.ts"

const start = (options: ServerOptions, logged: Array<string> = []) =>
  Effect.map(Layer.build(Layer.provide(ServerLayer.layerWithoutHttp(options), logInto(logged))), Context.get(DistKv))

const expectWorker = Effect.forkChild(nextWorker, { startImmediately: true })

const assertUnlocked = (dataDir: string) => Effect.scoped(lockDirectory(dataDir))

describe("a node's thread", () => {
  it.live.runIf(isFull)("leaves nothing if its start is interrupted", () =>
    Effect.gen(function*() {
      const dataDir = path.join(yield* temporaryDirectory, "data")
      const [spawned, listeners] = [yield* expectWorker, process.listenerCount("exit")]
      const starting = yield* Effect.forkChild(Effect.scoped(start(inThread(dataDir))))
      const worker = yield* Fiber.join(spawned)
      yield* Fiber.interrupt(starting)
      assert.deepStrictEqual([worker.threadId, process.listenerCount("exit")], [-1, listeners])
      if (fs.existsSync(dataDir)) yield* assertUnlocked(dataDir)
    }))

  it.live("answers the calls in progress, releases the directory and ends with its scope", () =>
    Effect.gen(function*() {
      const [dataDir, spawned, scope] = [
        yield* temporaryDirectory,
        yield* expectWorker,
        yield* Scope.fork(yield* Effect.scope)
      ]
      const kv = yield* Scope.provide(start(inThread(dataDir)), scope)
      yield* kv.set("a", "1", { timeout: "1 minute" })
      const watch = yield* Effect.forkChild(Effect.flip(Stream.runDrain(kv.watch({ key: "a" }))))
      const write = yield* Effect.forkChild(kv.set("a", "2"), { startImmediately: true })
      for (let turn = 0; turn < 3; turn++) yield* Effect.yieldNow
      yield* Scope.close(scope, Exit.void)
      yield* Fiber.join(write)
      yield* kv.stopped
      assert.strictEqual((yield* Fiber.join(watch))._tag, "Shutdown")
      assert.strictEqual((yield* Effect.flip(kv.set("a", "3")))._tag, "Shutdown")
      assert.strictEqual((yield* Fiber.join(spawned)).threadId, -1)
      yield* assertUnlocked(dataDir)
    }))

  it.live("asks the service's Discovery, and fails the calls truthfully if it dies", () =>
    Effect.gen(function*() {
      const [dataDir, spawned] = [yield* temporaryDirectory, yield* expectWorker]
      const logged: Array<string> = []
      // Without a cluster, the calls wait for a leader.
      const peers = [(yield* makeForwarder).address]
      const options = { ...inThread(dataDir), bootstrap: false, peers, secret, electionTimeout: 60, heartbeat: 20 }
      const resolve = (peer: string) => Effect.fail({ message: `no record of ${peer}` })
      const kv = yield* Effect.provideService(start(options, logged), Discovery, { resolve })
      yield* once("the lookup", kv.status, ({ replica }) =>
        replica?.waiting?.includes(`no record of ${peers[0]}`) === true)
      const timeout = "1 minute"
      const calls: ReadonlyArray<Effect.Effect<unknown, ServiceError>> = [
        kv.set("a", "1", { timeout }),
        kv.get("a", { timeout }),
        Stream.runDrain(kv.watch({ key: "a" }))
      ]
      const fibers = yield* Effect.forEach(calls, (call) =>
        Effect.forkChild(Effect.flip(call), { startImmediately: true }))
      // A watch outlasts the three election timeouts after which that of a remote client would end.
      yield* Effect.andThen(Effect.sleep(600), kv.status)
      void (yield* Fiber.join(spawned)).terminate()
      const errors = yield* Fiber.joinAll(fibers)
      assert.deepStrictEqual(
        errors.map(({ _tag }) =>
          _tag
        ),
        ["OutcomeUnknown", "Shutdown", "Shutdown"]
      )
      assert.strictEqual((yield* Effect.flip(kv.set("a", "2")))._tag, "Shutdown")
      const stopped = yield* Effect.flip(kv.stopped)
      assert.deepStrictEqual([stopped.replaceNode, stopped.message.includes("thread has died")], [false, true])
      yield* until("the death to be logged", () =>
        logged.includes(stopped.message))
      yield* assertUnlocked(dataDir)
    }))

  it.live.each([
    { during: "a commit", preload: "slowBatches", atOnce: true },
    { during: "a read", preload: "slowReads", atOnce: true },
    { during: "a read, after closing", preload: "slowReads", atOnce: false }
  ])(
    "lets its process exit during $during, and starts despite options that it must not inherit",
    ({ atOnce, preload }) =>
      Effect.gen(function*() {
        const onlyInMain =
          `import { isMainThread } from "node:worker_threads"; if (!isMainThread) throw new Error("again")`
        const directory = yield* temporaryDirectory
        const program = yield* spawnProgram([], {
          file: path.join(directory, "data"),
          env: {
            NODE_OPTIONS: `--import=${pathToFileURL(findChild(preload)).href}`,
            AT_ONCE: String(atOnce),
            BATCH_FILE: path.join(directory, "batch.mdb")
          },
          nodeFlags: [
            `--import=data:text/javascript,${onlyInMain}`,
            "--max-semi-space-size=16",
            "--input-type=module",
            `--eval=await import("${pathToFileURL(findChild("exiting")).href}")`
          ]
        })
        const { status, stderr } = yield* program.ended
        assert.strictEqual(status, 7, stderr)
        assert.include(stderr, "finished")
      })
  )

  it.live("is refused for options that are not data, before anything is created", () =>
    Effect.gen(function*() {
      const dataDir = path.join(yield* temporaryDirectory, "data")
      const refuse = (more: object) =>
        Effect.map(Effect.flip(start({ ...inThread(dataDir), ...more })), (error) => `${error._tag}: ${error.message}`)
      assert.match(
        yield* refuse({ transport: { onTunnel: () => 0 } }),
        /^InvalidRequest.*transport.onTunnel is a function/
      )
      assert.match(yield* refuse({ markFile: Config.String("MARK") }), /^InvalidRequest.*markFile is an instance/)
      assert.match(yield* refuse({ thread: "yes" }), /^InvalidRequest.*true or false/)
      assert.isFalse(fs.existsSync(dataDir))
    }))
})
