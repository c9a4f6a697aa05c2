/** The stop signal of a service that uses Redis' protocol. */
import { drawPort } from "@distkv/harness"
import { once } from "node:events"
import { pathToFileURL } from "node:url"
import { assert, expect, it } from "vitest"
import { connectClient } from "../redis/Sockets.ts"
import { makeDirectory, openForTest } from "../Stores.ts"
import { client, Project, register } from "./Project.ts"

const opening = `const { open } = await import("distkv/promises")
const options = { dataDir: "raft", ephemeral: true, backup: process.env.DISTKV_BACKUP, thread: false }
process.env.REDIS_URL = (await open({ ...options, backupInterval: "1m", redis: { port: 0 } })).redisUrl`

const off = 'process.off("SIGTERM", stop)'

it.for<[string, number, string, boolean]>([
  ["as NestJS does", 700, off, true],
  ["at once", 0, off, true],
  ["after it has removed all listeners", 700, 'process.removeAllListeners("SIGTERM")', true],
  ["without a thread", 700, off, false]
])("a service that repeats the signal %s leaves its writes in the bucket", async ([, ms, removal, isRegistered]) => {
  const project = await Project.make({
    "service.mjs": `${isRegistered ? "" : opening}
${client}
process.on("SIGTERM", async function stop() {
  await new Promise((resolve) => setTimeout(resolve, ${ms}))
  await redis.incr("n")
  ${removal}
  process.kill(process.pid, "SIGTERM")
  if (${isRegistered}) redis.on("end", () => console.log("it has run on"))
})
console.log("serving", await redis.incr("n"))`
  })
  const backup = pathToFileURL(makeDirectory()).href
  const variables = { ...project.redis, DISTKV_EPHEMERAL: "true", DISTKV_BACKUP: backup, DISTKV_BACKUP_INTERVAL: "1m" }
  const { child, ended, output, prints } = project.start([...isRegistered ? register : [], "service.mjs"], variables)
  await prints("serving")
  child.kill("SIGTERM")
  assert.strictEqual(await ended, "SIGTERM", output.stderr)
  assert.strictEqual(output.stdout, "serving 1\n")
  // Without a seal, the next node would wait this long.
  const next = { ephemeral: true, backup, takeoverAfter: "1h", timeout: "30s", logLevel: "none" } as const
  const kv = await openForTest({ ...next, dataDir: makeDirectory(), redis: { port: 0 } })
  assert.strictEqual(await connectClient(kv).get("n"), "2")
})

it("Redis serves for as long as the node waits for a successor", async () => {
  const [project, own] = [
    await Project.make({ "service.mjs": 'console.log("serving")\nprocess.stdin.resume()' }),
    await drawPort()
  ]
  const cluster = {
    DISTKV_PEERS: `127.0.0.1:${own}`,
    DISTKV_RAFT: `127.0.0.1:${own}`,
    DISTKV_SECRET: crypto.randomUUID()
  }
  const variables = { ...project.redis, ...cluster, DISTKV_EXPECT: "1", DISTKV_EPHEMERAL: "true" }
  const { child, ended, prints } = project.start([...register, "service.mjs"], variables)
  await prints("serving")
  const connect = () => connectClient({ redisUrl: project.redis.REDIS_URL! })
  const early = connect()
  await early.incr("n")
  child.kill("SIGTERM")
  await prints("this is the last voter")
  assert.deepStrictEqual([await early.incr("n"), await connect().incr("n")], [2, 3])
  const heir = await openForTest({
    ...{ peers: [cluster.DISTKV_PEERS], secret: cluster.DISTKV_SECRET, expect: 1, ephemeral: true },
    ...{ dataDir: makeDirectory(), raft: { port: 0 }, redis: { port: 0 }, logLevel: "none", electionTimeout: "300ms" }
  })
  assert.strictEqual(await ended, "SIGTERM")
  assert.strictEqual(await connectClient(heir).incr("n"), 4)
})

it.for<[string, Array<string>, boolean]>([
  ["a worker of BullMQ", ["CLIENT", "SETNAME", "bull:bWFpbHM="], true],
  ["a named worker under another prefix", ["CLIENT", "SETNAME", "{shop}:bWFp:w:first"], true],
  ["a client that waits for a job", ["BRPOP", "jobs", "0"], true],
  ["a cache's client", ["CLIENT", "SETNAME", "shop:cache"], false],
  ["a listener for BullMQ's events", ["CLIENT", "SETNAME", "bull:bWFpbHM=:qe"], false]
])("the log tells whether a close has cut off a worker: %s", async ([, [name, ...args], isWorker]) => {
  const lines: Array<string> = []
  const log = ({ message }: { message: string }) => void lines.push(message)
  const kv = await openForTest({ dataDir: makeDirectory(), redis: { port: 0 }, logLevel: "warn", log })
  const [worker, other] = [connectClient(kv), connectClient(kv)]
  const closed = once(worker, "end")
  const sent = Promise.allSettled([worker.call(name!, ...args)])
  await expect.poll(async () => [await other.client("LIST"), await other.info("clients")].join(), { timeout: 60_000 })
    .toContain(name === "BRPOP" ? "blocked_clients:1" : args[1])
  await Promise.all([kv.close(), closed, sent])
  const warning = expect.stringMatching(/under a worker .*process\.once\("SIGTERM"/)
  expect(lines).toEqual(isWorker ? [warning] : [])
})
