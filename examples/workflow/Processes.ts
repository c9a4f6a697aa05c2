/** Starts three processes of the shop on this machine, in a temporary directory. They end with the scope. */
import { Effect, Schedule } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import * as fs from "node:fs"
import * as net from "node:net"
import * as os from "node:os"
import * as path from "node:path"
import { createInterface } from "node:readline"

const host = "127.0.0.1"

/** Repeats an effect until its result passes a test, for up to 90 seconds. */
export const waitFor = <A, E>(effect: Effect.Effect<A, E>, until: (result: A) => boolean) =>
  effect.pipe(Effect.filterOrFail(until), Effect.retry(Schedule.spaced(100)), Effect.timeout("90 seconds"))

/** Below the ports that the system assigns to outgoing connections. */
let lastPort = 20_000 + Math.floor(Math.random() * 10_000)

export const freePort = Effect.tryPromise(async () => {
  const port = ++lastPort
  const server = net.createServer().listen(port, host)
  await once(server, "listening")
  await once(server.close(), "close")
  return String(port)
}).pipe(Effect.retry({ times: 100 }))

const start = Effect.fn(function*(directory: string, raft: string, shared: Readonly<Record<string, string>>) {
  const name = path.basename(directory)
  const env = {
    ...shared,
    NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"],
    // Only replicas on one machine need directories and ports that differ.
    DISTKV_DATA_DIR: directory,
    DISTKV_RAFT: raft,
    HTTP_PORT: yield* freePort,
    DASHBOARD_PORT: yield* freePort,
    HOST: host,
    PORT: yield* freePort,
    // With Effect's defaults, the others take over the work of a dead process after 35 seconds.
    SHARD_LOCK_EXPIRATION: "6 seconds",
    REFRESH_ASSIGNMENTS_INTERVAL: "500 millis"
  }
  const main = path.join(import.meta.dirname, "main.ts")
  const child = spawn(process.execPath, [main], { env, stdio: ["ignore", "pipe", "inherit"] })
  const closed = once(child, "close")
  const ended = Effect.promise(() => closed)
  const kill = Effect.andThen(Effect.sync(() => child.kill("SIGKILL")), ended)
  yield* Effect.addFinalizer(() => kill)
  const lines: Array<string> = []
  createInterface(child.stdout).on("line", (line) => {
    lines.push(line)
    if (!line.includes(" INFO ")) console.log(`  ${name}: ${line}`)
  })
  yield* Effect.raceFirst(
    waitFor(Effect.void, () => lines.some((line) => line.includes("Listening on http://"))),
    Effect.andThen(ended, Effect.die(`${name} could not start: see its output above`))
  )
  return { name, url: `http://${host}:${env.HTTP_PORT}`, lines, kill }
})

export type Shop = Effect.Success<ReturnType<typeof start>>

export const startThree = Effect.gen(function*() {
  const root = yield* Effect.acquireRelease(
    Effect.sync(() => fs.mkdtempSync(path.join(os.tmpdir(), "distkv-shop-"))),
    (directory) => Effect.sync(() => fs.rmSync(directory, { recursive: true, force: true }))
  )
  const address = Effect.map(freePort, (port) => `${host}:${port}`)
  const peers = yield* Effect.all([address, address, address])
  const shared = { DISTKV_SECRET: crypto.randomUUID(), DISTKV_PEERS: peers.join(",") }
  return yield* Effect.all([
    start(path.join(root, "shop1"), peers[0], shared),
    start(path.join(root, "shop2"), peers[1], shared),
    start(path.join(root, "shop3"), peers[2], shared)
  ], { concurrency: "unbounded" })
})
