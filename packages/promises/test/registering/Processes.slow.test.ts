/** `distkv/register` in the other Node processes around a service. */
import { drawPort, until } from "@distkv/harness"
import { existsSync, readFileSync } from "node:fs"
import { text } from "node:stream/consumers"
import { assert, expect, it, onTestFinished } from "vitest"
import { connectSocket } from "../redis/Sockets.ts"
import { client, Project, register } from "./Project.ts"

const NODE_OPTIONS = register.join(" ")
const service = `${client}\nawait redis.incr("n")\nconsole.log("serving")`

it("a health check and a command use the running node, unless DISTKV_SHARED is false", async () => {
  const project = await Project.make({ "service.mjs": service })
  const variables = { ...project.redis, NODE_OPTIONS }
  const first = project.start(["service.mjs"], variables)
  await first.prints("serving")
  const stderr = "distkv info: using the node that runs in ./raft\n"
  expect(await project.run(["-e", "process.exit(3)"], variables)).toEqual({ status: 3, stdout: "", stderr })
  expect(await project.run(["count.mjs"], variables)).toEqual({ status: 0, stdout: "2\n", stderr })
  const refused = await project.run(["count.mjs"], { ...variables, DISTKV_SHARED: "false" })
  expect(refused).toMatchObject({ status: 1, stderr: expect.stringContaining("AlreadyOpened") })
  assert.isNull(first.child.exitCode)
})

it("a health check does not wait for a quorum", async () => {
  const [project, own] = [await Project.make(), `127.0.0.1:${await drawPort()}`]
  const cluster = { DISTKV_PEERS: `${own},127.0.0.1:1`, DISTKV_RAFT: own, DISTKV_SECRET: crypto.randomUUID() }
  const variables = { ...project.redis, ...cluster, NODE_OPTIONS }
  project.start(["count.mjs"], variables)
  await until("the node's socket", 60_000, () => existsSync(project.path("raft/operator.socket")) || undefined)
  expect(await project.run(["-e", "console.log('alive')"], variables)).toMatchObject({ status: 0, stdout: "alive\n" })
})

it.for(["at once", "later", "by SIGKILL"])("a server keeps its Redis when its starter ends %s", async (how) => {
  const project = await Project.make({
    ".env": "DISTKV_DATA_DIR=data\nDISTKV_REDIS_PASSWORD_FILE=password",
    "password": "sesame",
    "start.mjs": `${client}
await redis.incr("n")
await redis.quit()
const { spawn } = await import("node:child_process")
const options = { cwd: "/", detached: true, stdio: "ignore" }
const server = spawn(process.execPath, [import.meta.dirname + "/server.cjs"], options)
server.unref()
console.log(server.pid)
if (${how !== "at once"}) process.stdin.resume()`,
    "server.cjs": 'require("fs").writeFileSync(__dirname + "/started", "")\nsetTimeout(() => {}, 120_000)'
  })
  const starter = project.start(["start.mjs"], { ...project.redis, NODE_OPTIONS })
  const pid = await until("the server's pid", 60_000, () => Number(starter.output.stdout) || undefined)
  onTestFinished(() => void process.kill(pid, "SIGKILL"))
  await until("the server's start", 60_000, () => existsSync(project.path("started")) || undefined)
  if (how === "by SIGKILL") starter.child.kill("SIGKILL")
  else starter.child.stdin!.end()
  await starter.ended
  const readOwner = (): unknown => JSON.parse(readFileSync(project.path("data/operator.socket"), "utf8")).pid
  await until("the takeover", 60_000, () => readOwner() === pid || undefined)
  // The client keeps its side open. Otherwise a node that is still starting may take it for one that has given up.
  const socket = connectSocket({ redisUrl: project.redis.REDIS_URL! })
  socket.write("AUTH sesame\r\nINCR n\r\nQUIT\r\n")
  assert.strictEqual(await text(socket), "+OK\r\n:2\r\n+OK\r\n")
})

it.for<[ReadonlyArray<string>, string]>([
  [register, ""],
  [["--import=distkv/register"], ""],
  [[], '--no-warnings --import "distkv/register" --no-deprecation']
])("a child in another folder runs as before (%j, %j)", async ([flags, NODE_OPTIONS]) => {
  const project = await Project.make({
    "service.cjs": 'require("child_process").fork(__dirname + "/child.cjs", { cwd: "/" })',
    "child.cjs": 'console.log("listeners:", process.listenerCount("SIGTERM"))'
  })
  const ended = await project.run([...flags, "service.cjs"], { ...project.redis, NODE_OPTIONS })
  expect(ended).toEqual({ status: 0, stdout: "listeners: 0\n", stderr: "distkv info: single node in ./raft\n" })
})

it.for([true, false])("all threads work under node --watch (thread: %s)", async (thread) => {
  const project = await Project.make({
    "app.mjs": `import { open } from "distkv/promises"
const options = { dataDir: "data", thread: ${thread}, redis: { port: 0 }, settings: { checkpointBytes: 2 ** 20 } }
const kv = await open(options)
process.env.REDIS_URL = kv.redisUrl
${client}
for (let i = 0; i < 15; i++) await kv.set("k" + i, "v".repeat(100_000))
console.log("answer:", await redis.eval("return redis.call('INCR', 'n')", 0))
await redis.quit()
await kv.close()`
  })
  const { child, output, prints } = project.start(["--watch", "app.mjs"])
  // Only this signal also ends the program below the watcher.
  onTestFinished(() => void child.kill("SIGTERM"))
  await prints(" running 'app.mjs'")
  expect(output).toEqual({ stdout: expect.stringMatching(/answer: 1\n.*Completed/), stderr: "" })
})
