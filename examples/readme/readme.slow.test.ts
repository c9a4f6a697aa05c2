/** Runs the README's programs as its text says, as processes in an empty folder. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"
import { freePort, waitFor } from "../workflow/Processes.ts"

const read = (file: string): string => fs.readFileSync(path.join(import.meta.dirname, file), "utf8")

const readme = read("../../README.md")

const [withEffect = "", app = "", replicas = "", exploration = "", story = ""] = Array.from(
  readme.matchAll(/^```(?:ts|text)\n(.*?)^```/gms),
  ([, code]) => code
)

/** Node's arguments for the README's line that runs this command of `distkv`. */
const findCommand = (name: string): ReadonlyArray<string> => [
  path.join(import.meta.dirname, "../../packages/server/bin/distkv.mjs"),
  ...new RegExp(`^npx distkv (${name} [^#\\n]*)`, "m").exec(readme)![1]!.trim().split(" ")
]

/** From the sources, a thread doubles the cost of a start. So only the first test keeps it. */
const dropThread = (code: string): string => code.replace(", thread: true", "")

const makeProject = (code: string) =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const folder = fs.mkdtempSync(path.join(os.tmpdir(), "distkv-readme-"))
      fs.symlinkSync(path.join(import.meta.dirname, "../node_modules"), path.join(folder, "node_modules"))
      fs.writeFileSync(path.join(folder, "package.json"), '{"type":"module"}')
      fs.writeFileSync(path.join(folder, "app.ts"), code)
      return folder
    }),
    (folder) => Effect.sync(() => fs.rmSync(folder, { recursive: true, force: true }))
  )

const start = Effect.fnUntraced(function*(
  cwd: string,
  variables: Readonly<Record<string, string>> = {},
  args: ReadonlyArray<string> = ["app.ts"]
) {
  const PORT = yield* freePort
  const env = { ...variables, PORT, NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"] }
  const child = spawn(process.execPath, args, { cwd, env, stdio: ["ignore", "pipe", "inherit"] })
  const closed = once(child, "close")
  const ended = Effect.promise(() => closed)
  yield* Effect.addFinalizer(() => Effect.andThen(Effect.sync(() => child.kill("SIGKILL")), ended))
  let output = ""
  child.stdout.on("data", (chunk) => output += chunk)
  /** Repeats the request until the process listens. */
  const call = (method: string, route: string, body?: unknown) =>
    waitFor(
      Effect.tryPromise(async () => {
        const request = { method, headers: { "content-type": "application/json" }, body: JSON.stringify(body) }
        return await (await fetch(`http://127.0.0.1:${PORT}${route}`, request)).json() as { readonly token: number }
      }),
      () => true
    )
  return { call, child, ended, output: () => output }
})

it("the README shows the files of this folder", () => {
  assert.deepStrictEqual([app, withEffect, exploration], ["app.ts", "effect.ts", "explore.ts"].map(read))
})

it.live("the Express program finds its user, runs its job and its schedule, and takes the lock", () =>
  Effect.gen(function*() {
    const { call, output } = yield* start(yield* makeProject(app))
    yield* call("POST", "/mails", { to: "ann@example.com" })
    yield* waitFor(Effect.sync(output), (text) => text.includes("mail to ann@example.com"))
    assert.match(output(), /^ann$/m)
    assert.isAbove((yield* call("POST", "/invoices")).token, 0)
    yield* waitFor(Effect.sync(output), (text) => /^report .*[05]\.000Z$/m.test(text))
  }))

it.live("it retries a job that throws, and ends on SIGTERM and SIGINT", () =>
  Effect.gen(function*() {
    const failing = app.replace(
      '({ data }) => console.log("mail to", data.to)',
      '({ attempt }) => attempt === 1 ? Promise.reject("the first attempt fails") : console.log("retried")'
    )
    const folder = yield* makeProject(dropThread(failing))
    for (const signal of ["SIGTERM", "SIGINT"] as const) {
      const { call, child, ended, output } = yield* start(folder)
      yield* call("POST", "/mails", { to: "ann@example.com" })
      yield* waitFor(Effect.sync(output), (text) => text.includes("retried"))
      child.kill(signal)
      assert.deepStrictEqual(yield* ended, [null, signal])
    }
  }))

it.live("as three replicas, they share the lock, the queue and the schedule", () =>
  Effect.gen(function*() {
    // With the long lease, no pause of the machine makes a report run again.
    const quick = app.replace("*/5", "*").replace("scheduledAt))", 'scheduledAt), { leaseTtl: "1h" })')
    const folder = yield* makeProject(quick.replace(/^const kv = await open.*\n/m, () => dropThread(replicas)))
    const ports = yield* Effect.all([freePort, freePort, freePort])
    const shared = { SECRET: crypto.randomUUID(), PEERS: ports.map((port) => `127.0.0.1:${port}`).join() }
    const all = yield* Effect.forEach(ports, (RAFT) => start(folder, { ...shared, RAFT }))
    const tokens = yield* Effect.forEach(all, ({ call }) => Effect.map(call("POST", "/invoices"), ({ token }) => token))
    assert.isTrue(tokens[0] < tokens[1]! && tokens[1]! < tokens[2]!, tokens.join())
    yield* Effect.forEach(all, ({ call }, i) => call("POST", "/mails", { to: `user${i}@example.com` }))
    const find = (line: RegExp) => Effect.sync(() => all.flatMap(({ output }) => output().match(line) ?? []))
    yield* waitFor(find(/^mail to .*\n/gm), (mails) => new Set(mails).size === 3)
    const reports = yield* waitFor(find(/^report .*\n/gm), ({ length }) => length >= 3)
    assert.deepStrictEqual(reports, [...new Set(reports)])
  }))

it.live("the Effect program creates its key, and finds it on disk at the next start", () =>
  Effect.gen(function*() {
    const folder = yield* makeProject(withEffect)
    const variables = { DISTKV_BOOTSTRAP_IF_NEW: "true", DISTKV_RAFT: `127.0.0.1:${yield* freePort}` }
    for (const isNew of [true, false]) {
      const { ended, output } = yield* start(folder, variables)
      assert.deepStrictEqual(yield* ended, [0, null])
      assert.include(output(), `created: ${isNew}`)
    }
  }))

it.live("the server stores what one command sets, and the next one gets", () =>
  Effect.gen(function*() {
    const folder = yield* makeProject("")
    const addresses = { DISTKV_HTTP: `127.0.0.1:${yield* freePort}`, DISTKV_RAFT: `127.0.0.1:${yield* freePort}` }
    const client = { DISTKV_ENDPOINT: `http://${addresses.DISTKV_HTTP}` }
    const server = yield* start(folder, addresses, findCommand("start"))
    yield* waitFor(Effect.sync(server.output), (text) => text.includes(client.DISTKV_ENDPOINT))
    const set = yield* start(folder, client, findCommand("set"))
    assert.deepStrictEqual(yield* set.ended, [0, null])
    const get = yield* start(folder, client, findCommand("get"))
    assert.deepStrictEqual([yield* get.ended, get.output().trim()], [[0, null], "hello"])
  }))

it.live("the exploration fails with the story that the README quotes", () =>
  Effect.gen(function*() {
    const printing = exploration.replace("{ seed: 1 })", "{ seed: 1, reportDir: false }).catch(console.log)")
    const folder = yield* makeProject(app)
    fs.writeFileSync(path.join(folder, "explore.ts"), printing)
    const { ended, output } = yield* start(folder, {}, ["explore.ts"])
    yield* ended
    // The times and the node may change with the store's scheduling.
    const listEvents = (text: string): Array<string> => text.match(/(?<= s {2}n\d {2}).*/g) ?? []
    assert.isNotEmpty(listEvents(story))
    assert.includeMembers(listEvents(output()), listEvents(story), output())
    assert.match(output(), /shrunk from \d+ steps to 2\./)
  }))
