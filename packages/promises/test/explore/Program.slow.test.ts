/** `program` runs entry files. Those with frameworks are in `examples/partition-test`. */
import { existsSync } from "node:fs"
import Module from "node:module"
import { Server } from "node:net"
import { join } from "node:path"
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises"
import { queryObjects } from "node:v8"
import { expect, it, onTestFinished, vi } from "vitest"
import { open } from "../../src/index.ts"
import { type App, explore, program, type ProgramOptions, type Step } from "../../src/testing/index.ts"
import { call, catchFailure, play } from "./Exploring.ts"
import { type Act, callExport, collect, getText, makeProject } from "./Programs.ts"

const { dataDir, opening, root, write, writeModule, writeServer } = makeProject()

const restart = (at: number): Step => ({ at, node: "n2", fault: "restart", ms: 100 })

const counters = {
  "count.mts": "let sum: number = 0\nexport const act = () => ++sum",
  "count.cjs": "let sum = 0\nexports.act = () => ++sum",
  "count.json": '{ "sum": 0 }'
}

it.each([
  ["app.mjs", 'export * from "./count.mts"'],
  ["app.mjs", 'export { act } from "./count.cjs"'],
  ["app.mjs", 'export const act = async () => (await import("./count.mts")).act()'],
  ["app.mjs", 'import count from "./count.json" with { type: "json" }; export const act = () => ++count.sum'],
  ["app.js", 'import m from "node:module"; export const { act } = m.createRequire(import.meta.url)("./count.cjs")'],
  ["app.js", 'exports.act = () => require("./count.cjs").act()'],
  ["app.cts", 'exports.act = (): number => ++require("./count.json").sum'],
  ["app.cjs", 'require("./app.cjs"); module.exports = require("./count.cjs")'],
  ["app.cjs", 'module.exports = require("./count.mts")'],
  ["app.cjs", 'exports.act = async () => (await import("./count.mts")).act()'],
  ["app.mjs", 'import { env } from "node:process"; export const act = () => (env.X = `${env.X ?? ""}x`).length']
])("each process has its own state in %s: %s", async (name, code) => {
  const steps = play(call(100), call(200), call(300, "n3"), restart(400), call())
  expect(await collect(write({ [name]: code, ...counters }), callExport, steps)).toEqual([1, 2, 1, 1])
})

it.each([
  ["app.mjs", "#!/usr/bin/env node\nexport const act = () => import.meta.main && import.meta.url.endsWith('.mjs')"],
  ["app.cjs", "exports.act = () => require.main === module && process.argv[1] === __filename"]
])("%s is the main module", async (name, code) => {
  expect(await collect(write({ [name]: code }))).toEqual([true])
})

it("shares packages, whose first loading is no part of a run", async () => {
  const entry = write({
    "app.mjs":
      'import { next } from "es/a.mjs"; import "./b.cjs"; const r = Math.random(); export const act = () => [next(), r]',
    "b.cjs": 'require("common")',
    "node_modules/common/index.js": "Math.random()",
    "node_modules/es/a.mjs": `import { stat } from "node:fs/promises"
      await stat("."); Math.random(); let sum = 0; export const next = () => ++sum`
  })
  const [first, second] = [(await collect(entry)).flat(), (await collect(entry)).flat()]
  expect(second).toEqual([2, first[1]])
})

it("unloads the copies", async () => {
  class Kept {
    readonly isKept = true
  }
  const entry = writeModule("const kept = [kv]; export const act = (one) => kept.push(one)")
  await collect(entry, (app) => app.module.act(new Kept()), { runs: 2, seed: 1, settleMs: 0 })
  await collect(writeModule("export const act = () => {}"))
  await nextTurn()
  expect(queryObjects(Kept, { format: "count" })).toBe(0)
})

it("gives open and connect the node's store, and puts everything back", async () => {
  const readAll = (): ReadonlyArray<unknown> =>
    [process, Server.prototype, Module, Module.prototype, crypto, Object.getPrototypeOf(crypto.subtle), console]
      .flatMap((holder) => Reflect.ownKeys(holder).map((key) => Object.getOwnPropertyDescriptor(holder, key)?.value))
  const entry = writeModule(`import { connect } from "@distkv/promises"
    process.on("SIGTERM", () => {})
    const client = await connect({ endpoints: [] })
    await client.increment("starts")
    await client.close()
    export const act = async () => (await kv.get("starts")).text()`)
  // The first program of a process leaves the guards for late calls.
  await collect(entry)
  const [before, listeners] = [readAll(), process.listeners("SIGTERM")]
  expect(await collect(entry)).toEqual(["3"])
  expect(readAll().filter((value, i) => value !== before[i])).toEqual([])
  expect([existsSync(dataDir), process.listeners("SIGTERM")]).toEqual([false, listeners])
  await using kv = await open({ memory: true })
  expect(await kv.get("starts")).toBeNull()
})

it("passes requests and streamed answers through Node's parser", async () => {
  const entry = writeServer(`res.writeHead(201, { "set-cookie": ["a=1", "b=2"] })
    let length = 0
    for await (const chunk of req) length += chunk.length
    res.write([req.method, req.url, req.headers.x, length, server.address().port].join())`)
  const act: Act = async (app) => {
    const { body, headers, status } = await app.fetch("/a?b", {
      method: "PUT",
      headers: { x: "y" },
      body: "z".repeat(1e6)
    })
    return [status, headers.getSetCookie(), Buffer.from((await body!.getReader().read()).value).toString()]
  }
  expect(await collect(entry, act)).toEqual([[201, ["a=1", "b=2"], "PUT,/a?b,y,1000000,3000"]])
})

it.each([
  ['res.writeHead(500).end("sorry")', "ServerError: GET / answered 500: sorry"],
  ["req.socket.destroy()", "TypeError: fetch failed"],
  ["", "TimeoutError: The operation was aborted due to timeout"]
])("rejects a request whose handler is { %s }", async (handler, error) => {
  const act: Act = (app) => app.fetch("/", { signal: AbortSignal.timeout(500) }).catch(String)
  expect(await collect(writeServer(handler), act)).toEqual([error])
})

it("takes a DecodeFailed for a defect only if its request answers 500", async () => {
  const entry = writeServer(`await kv.set("c/a", "{")
    if (req.url !== "/503") await kv.collection("c/").get("a").catch(() => {})
    setTimeout(() => res.writeHead(req.url.slice(1)).end(), 100)`)
  await collect(entry, (app) => Promise.allSettled([app.fetch("/200"), app.fetch("/503")]))
  await expect(collect(entry, (app) => app.fetch("/500"))).rejects.toThrow(/^GET \/500 answered 500 after DecodeFailed/)
})

it("ends only the process that exits, and tells its output", async () => {
  const entry = writeServer(
    'console.log("good%s", "bye"); process.stderr.write("now\\n"); process.exit(3); console.log("late")'
  )
  const test = { service: program(entry), actions: { act: (app: App) => app.fetch("/") }, verify: () => false }
  const { message } = await catchFailure(explore(() => test, play(call())))
  expect(message).toMatch(
    /# goodbye\n.*# now\n.*n2 +\*\* exits, because it has called process.exit\(3\)\n.*starts again/
  )
})

it.each(["process.exit()", "kv.close()"])(
  "lets a listener for SIGTERM finish a request, and then call %s",
  async (end) => {
    const entry = writeServer(
      'setTimeout(async () => res.end((await kv.get("stopped"))?.text() ?? "no"), 2000)',
      `process.once("SIGTERM", () => server.close(() => kv.set("stopped", "yes").then(() => ${end})))`
    )
    const act: Act = async (app) => [await getText(app), new Date().getUTCFullYear()]
    expect(await collect(entry, act, play(call(), restart(1100), call(1200)))).toEqual([["no", 2025], ["yes", 2025]])
  }
)

it("ends only the process that exits once its server has closed", async () => {
  const entry = writeServer('res.end("up")', 'process.on("SIGTERM", () => server.close(() => process.exit(0)))')
  const onUncaught = vi.fn<() => void>()
  process.on("uncaughtExceptionMonitor", onUncaught)
  onTestFinished(() => void process.off("uncaughtExceptionMonitor", onUncaught))
  expect(await collect(entry, getText, play(call(), restart(1100), call(1200)))).toEqual(["up", "up"])
  expect(onUncaught).not.toHaveBeenCalled()
})

it.each(["process.nextTick", "queueMicrotask"])("fails the run for an error in a callback of %s", async (defer) => {
  const entry = writeModule(`export const act = () => ${defer}(() => { throw new Error("lost") })`)
  await expect(collect(entry)).rejects.toThrow(/^nothing has caught Error: lost/)
})

it("keeps a program's log from pushing its store calls out of the story", async () => {
  const entry = writeModule(`const log = (when) => { for (let i = 0; i < 15; i++) console.log(when, i) }
    export const act = async () => (log("before"), await kv.get("cause"), log("after"))`)
  const service = program<Parameters<Act>[0]["module"]>(entry)
  const test = { service, actions: { act: callExport }, verify: () => false }
  const { message } = await catchFailure(explore(() => test, play(call())))
  expect(message).toMatch(/# before 0\n.*get cause → nothing\n.*# after 14\n/s)
})

it("gives errors to the program's listeners, unless they are bugs", async () => {
  const entry = writeModule(`const seen = []
    process.on("unhandledRejection", (error) => seen.push(error.message))
    export const act = (error) => (Promise.reject(error), seen)`)
  expect(await collect(entry, (app) => sleep(1, app.module.act(new Error("lost"))))).toEqual([["lost"]])
  await expect(collect(entry, (app) => app.module.act(new TypeError("bug")))).rejects.toThrow(/caught TypeError: bug/)
})

it("gives a program its variables and its fetch", async () => {
  const entry = writeModule("export const act = async () => (await fetch(process.env.BANK)).text()")
  const env = { BANK: "data:,real" }
  const fetch = (url: unknown): Response => Response.json(url)
  expect(await collect(entry, callExport, play(call()), { env, fetch })).toEqual(['"data:,real"'])
  await expect(collect(entry, callExport, play(call()), { env })).rejects.toThrow(/real I\/O \(fetch data:,real\)/)
})

it.each([
  ["a file", 'await (await import("node:fs/promises")).writeFile(PATH, "")'],
  ["a file", 'await (await import("node:fs/promises")).open(PATH, "w")'],
  ["a socket", '(await import("node:net")).connect(PATH)'],
  ["a child process", '(await import("node:child_process")).spawn(PATH)']
])("stops a program before it uses %s", async (what, code) => {
  const path = join(root, "untouched")
  const entry = writeModule(`const PATH = ${JSON.stringify(path)};${code};(await import("node:fs")).mkdirSync(PATH)`)
  await expect(collect(entry)).rejects.toThrow(`real I/O (${what})`)
  expect(existsSync(path)).toBe(false)
})

it("moves a node to the next version with each restart, and plans a rollout", async () => {
  const versions = [1, 2].map((version) => writeModule(`export const act = () => ${version}`))
  const steps = play(call(100), restart(200), call(1000), call(1100, "n3"), restart(1200), call(2000))
  expect(await collect(versions, callExport, steps)).toEqual([1, 2, 1, 2])
  expect((await collect(versions, callExport, { runs: 2, seed: 1, settleMs: 0 })).slice(-3)).toEqual([2, 2, 2])
})

it.each<readonly [RegExp, () => Promise<unknown>]>([
  [/cannot find the file/, () => collect(join(root, "none.ts"))],
  [/at least one file/, () => collect([])],
  [/'envs' is unknown/, () => collect(writeModule(""), callExport, play(), { envs: {} } as ProgramOptions)],
  [/^the program does not load.*none\.ts/, () => collect(writeModule('import "./none.ts"'))],
  [/^the program does not load.*enum/, () => collect(write({ "app.mts": "enum A { b }" }))],
  [/^the program does not load.*--import tsx/, () => collect(writeModule('import "@/routes"'))],
  [/^the program does not load.*--import tsx/, () => collect(write({ "app.mjs": 'import "./a"', "a.ts": "" }))],
  [/^ReferenceError/, () => collect(writeModule("missing()"))],
  [/Redis protocol/, () => collect(writeModule("void (await open({ memory: true, redis: true })).redisUrl"))],
  [/listens at http:..localhost:1/, () => collect(writeServer(""), (app) => app.fetch("http://localhost:1/"))],
  [/cannot copy the required/, () => collect(write({ "app.cjs": 'require("./a.js")', "a.js": "export let a" }))],
  [/opens a store while/, () => collect(write({ "app.mjs": 'import "db/a.mjs"', "node_modules/db/a.mjs": opening }))]
])("names a mistake: %s", async (message, run) => {
  await expect(run()).rejects.toThrow(message)
})
