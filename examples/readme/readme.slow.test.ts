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

const [app = "", withEffect = "", replicas = ""] = [...read("../../README.md").matchAll(/^```ts\n(.*?)^```/gms)]
  .map(([, code]) => code)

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

const start = Effect.fnUntraced(function*(cwd: string, variables: Readonly<Record<string, string>> = {}) {
  const PORT = yield* freePort
  const env = { ...variables, PORT }
  const child = spawn(process.execPath, ["app.ts"], { cwd, env, stdio: ["ignore", "pipe", "inherit"] })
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
  assert.deepStrictEqual([app, withEffect], [read("app.ts"), read("effect.ts")])
})

it.live("the Express program ticks with the live value, and takes the lock", () =>
  Effect.gen(function*() {
    const { call, output } = yield* start(yield* makeProject(app))
    yield* waitFor(Effect.sync(output), (text) => text.includes("tick null"))
    yield* call("PUT", "/limits", { perMinute: 60 })
    yield* waitFor(Effect.sync(output), (text) => text.includes("tick { perMinute: 60 }"))
    assert.isAbove((yield* call("POST", "/invoices")).token, 0)
  }))

it.live("it survives an error of its leader's body, and gives up the leadership on SIGTERM and SIGINT", () =>
  Effect.gen(function*() {
    const failing = app
      .replace("  for await", '  if (runs++ === 0) throw "the first run fails"\n$&')
      .replace("console.error", "console.log")
      .replace('"10s"', '"1h"')
    const folder = yield* makeProject(`let runs = 0\n${failing}`)
    for (const signal of ["SIGTERM", "SIGINT"] as const) {
      const { child, ended, output } = yield* start(folder)
      yield* waitFor(Effect.sync(output), (text) => text.includes("the first run fails\ntick null"))
      child.kill(signal)
      assert.deepStrictEqual(yield* ended, [null, signal])
    }
  }))

it.live("as three replicas, they share the value, the lock and the leadership", () =>
  Effect.gen(function*() {
    const folder = yield* makeProject(app.replace(/^const kv = await open.*\n/m, () => replicas))
    const ports = yield* Effect.all([freePort, freePort, freePort])
    const shared = { SECRET: crypto.randomUUID(), PEERS: ports.map((port) => `127.0.0.1:${port}`).join() }
    const all = yield* Effect.forEach(ports, (RAFT) => start(folder, { ...shared, RAFT }))
    const tokens = yield* Effect.forEach(all, ({ call }) => Effect.map(call("POST", "/invoices"), ({ token }) => token))
    assert.isTrue(tokens[0] < tokens[1]! && tokens[1]! < tokens[2]!, tokens.join())
    const others = all.filter(({ output }) => !output().includes("tick"))
    yield* (others[0] ?? all[0]).call("PUT", "/limits", { perMinute: 60 })
    const ticking = Effect.sync(() => all.filter(({ output }) => output().includes("tick { perMinute: 60 }")))
    assert.lengthOf(yield* waitFor(ticking, ({ length }) => length > 0), 1)
  }))

it.live("the Effect program runs both bodies, and ends", () =>
  Effect.gen(function*() {
    const { ended, output } = yield* start(yield* makeProject(withEffect))
    assert.deepStrictEqual(yield* ended, [0, null])
    assert.match(output(), /one at a time[^]*perMinute: 60/)
  }))
