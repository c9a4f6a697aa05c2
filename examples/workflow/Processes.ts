/** Starts three processes of the shop on this machine, in a temporary directory. They end with the scope. */
import { Keys } from "distkv/ssh"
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

const freePort = Effect.tryPromise(async () => {
  const port = ++lastPort
  const server = net.createServer().listen(port, host)
  await once(server, "listening")
  await once(server.close(), "close")
  return String(port)
}).pipe(Effect.retry({ times: 100 }))

const start = Effect.fn(function*(directory: string, raftPort: string, join: string) {
  const name = path.basename(directory)
  const env = {
    DATA_DIR: directory,
    RAFT_PORT: raftPort,
    JOIN: join,
    HTTP_PORT: yield* freePort,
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
    waitFor(Effect.void, () => lines.some((line) => line.includes("Listening on"))),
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
  const directories = [path.join(root, "shop1"), path.join(root, "shop2"), path.join(root, "shop3")] as const
  const keys = yield* Effect.forEach(directories, (directory) => Keys.init(directory))
  for (const directory of directories) for (const { key } of keys) yield* Keys.authorize(directory, key.line)
  const first = yield* freePort
  const founder = yield* start(directories[0], first, "")
  const others = yield* Effect.all([
    start(directories[1], yield* freePort, `${host}:${first}`),
    start(directories[2], yield* freePort, `${host}:${first}`)
  ], { concurrency: 2 })
  return [founder, ...others] as const
})
