import { awaitReady, Counter, DistKvLayer } from "distkv"
import { SshTransport } from "distkv/ssh"
import { Effect, Layer } from "effect"
import { sqliteStorage } from "./SqliteStorage.ts"

const Store = DistKvLayer({ start: "bootstrap" }).pipe(
  Layer.provide([SshTransport.layer({ dataDir: "./data" }), sqliteStorage("./data")])
)

const visit = Effect.andThen(awaitReady(), Counter.increment("visits"))
const { value } = await Effect.runPromise(Effect.provide(visit, Store))
console.log(`visit ${value}`)
