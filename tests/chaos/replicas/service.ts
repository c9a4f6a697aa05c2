/**
 * A service that embeds a replica, and runs a job while it is the elected one. It reads the same variables as
 * `distkv start`, and records the start and the end of each body in the file `JOB_FILE`.
 */
import { awaitReady, DistKv } from "@distkv/core"
import { ServerLayer } from "@distkv/server"
import { Cause, Config, Effect, Exit, Layer } from "effect"
import { flushCompileCache } from "node:module"
import { hostname } from "node:os"
import { recordJobEvent } from "./JobAudit.ts"

const Store = Layer.unwrap(Effect.gen(function*() {
  return ServerLayer.layer({
    dataDir: yield* Config.String("DISTKV_DATA_DIR"),
    peers: [yield* Config.String("DISTKV_PEERS")],
    expect: yield* Config.Int("DISTKV_EXPECT"),
    secret: yield* Config.Redacted("DISTKV_SECRET"),
    operatorTokenFile: yield* Config.String("DISTKV_OPERATOR_TOKEN_FILE"),
    http: { host: "0.0.0.0", port: 11_000 },
    insecureHttp: true
  })
}))

const schedule = Effect.gen(function*() {
  const file = yield* Config.String("JOB_FILE")
  const host = hostname()
  const kv = yield* DistKv
  // Node saves the cache only at a normal exit, and this process may be killed.
  flushCompileCache()
  yield* awaitReady()
  const { clusterId } = yield* kv.status
  return yield* kv.whileLeader("scheduler", { ttl: "6 seconds" })((token) =>
    Effect.acquireUseRelease(
      Effect.sync(() => recordJobEvent(file, { type: "began", host, token, clusterId })),
      () => Effect.never,
      () => Effect.sync(() => recordJobEvent(file, { type: "ended", host }))
    )
  )
})

const fiber = Effect.runFork(Effect.provide(schedule, Store))
process.on("SIGTERM", () => fiber.interruptUnsafe())
fiber.addObserver((exit) => {
  if (Exit.isSuccess(exit) || Cause.hasInterruptsOnly(exit.cause)) process.exit(0)
  console.error(Cause.pretty(exit.cause))
  process.exit(1)
})
