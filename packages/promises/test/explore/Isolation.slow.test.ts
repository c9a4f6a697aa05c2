/** Nothing of a program reaches the real world or outlasts its run, and no run is blamed for earlier ones. */
import type { Socket as UdpSocket } from "node:dgram"
import { existsSync, mkdirSync, writeFileSync } from "node:fs"
import { createRequire } from "node:module"
import type { Server } from "node:net"
import { join } from "node:path"
import { setImmediate as nextTurn } from "node:timers/promises"
import type { Worker } from "node:worker_threads"
import { expect, it, onTestFinished, vi } from "vitest"
import { type App, type Checks, explore, program } from "../../src/testing/index.ts"
import { call, catchFailure, play } from "./Exploring.ts"
import { callExport, collect, makeProject } from "./Programs.ts"

const { dataDir, root, write, writeModule } = makeProject("argon2", "bcrypt")

/** A real store of the test's own takes as long to open as a program's would. */
const openOwnStore = async (): Promise<void> => {
  const { open } = await import("../../src/index.ts")
  await (await open({ dataDir: join(root, "own") })).close()
}

it("gives code that continues after its run no real store, port, socket, file or exit", async () => {
  const path = join(root, "untouched")
  const entry = writeModule(`import { writeFile } from "node:fs/promises"
    import { connect, createServer } from "node:net"
    export const act = (later) => later.then((seen) => {
      open(${JSON.stringify({ dataDir })}).then(() => seen.push("opened"))
      writeFile(${JSON.stringify(path)}, "")
      process.exit(1)
      seen.push(createServer().listen(0), connect(${JSON.stringify(path)}))
    })`)
  const later = Promise.withResolvers<Array<unknown>>()
  await collect(entry, (app) => void app.module.act(later.promise))
  const seen: Array<unknown> = []
  later.resolve(seen)
  await nextTurn()
  await openOwnStore()
  expect(seen).toMatchObject([{ listening: false }, { connecting: true }])
  expect([(seen[0] as Server).address(), existsSync(dataDir), existsSync(path)]).toEqual([null, false, false])
})

it("gives no real store or port to a listener that the timer of a package calls after the run", async () => {
  const entry = write({
    "app.mjs": `import { open } from "@distkv/promises"
      import { createServer } from "node:http"
      import clock from "clock"
      export const act = (seen) => void (clock.onTick = () => {
        if (seen.length !== 1) return
        open(${JSON.stringify({ dataDir })})
        seen.push(createServer().listen(0))
        clearInterval(clock.timer)
      })`,
    "node_modules/clock/index.js": "exports.timer = setInterval(() => exports.onTick?.(), 1).unref()"
  })
  const seen: Array<unknown> = []
  await collect(entry, (app) => app.module.act(seen))
  seen.push("the run is over")
  await vi.waitFor(() => expect(seen).toHaveLength(2), 60_000)
  await openOwnStore()
  expect([(seen[1] as Server).address(), existsSync(dataDir)]).toEqual([null, false])
})

it("gives a program no real UDP socket, during its run or afterwards", async () => {
  const entry = writeModule(`import { createSocket } from "node:dgram"
    const bind = () => createSocket("udp4").unref().bind(0, "127.0.0.1")
    export const act = (later) => later === undefined ? bind() : void later.then((seen) => seen.push(bind()))`)
  await expect(collect(entry, callExport, play(call()), { redis: true })).rejects.toThrow("real I/O (a UDP socket)")
  const [later, seen] = [Promise.withResolvers<Array<UdpSocket>>(), [] as Array<UdpSocket>]
  await collect(entry, (app) => app.module.act(later.promise))
  later.resolve(seen)
  await nextTurn()
  expect(() => seen[0]!.address()).toThrow(/EBADF|Not running/)
})

it("still refuses the real fetch to a plain service afterwards", async () => {
  await collect(writeModule("export const act = () => {}"))
  const test = { service: () => {}, actions: { act: () => fetch("data:,real") } }
  await expect(explore(() => test, play(call()))).rejects.toThrow("real I/O (fetch data:,real)")
})

it.each([
  ["a worker thread", 'once(new Worker("", { eval: true }), "exit")'],
  ["a MessageChannel", '(({ port1, port2 }) => (port1.postMessage(1), once(port2, "message")))(new MessageChannel())']
])("never waits for %s, even while it waits for hashes, and names it", async (what, code) => {
  const entry = writeModule(`import { scrypt } from "node:crypto"
    import { once } from "node:events"
    import { Worker } from "node:worker_threads"
    export const act = () => (scrypt("a", "b", 8, { p: 8 }, () => {}), ${code})`)
  await expect(collect(entry)).rejects.toThrow(`The service has started ${what}, which cannot end`)
})

it("ends a thread with its process, and warns that it is not isolated", async () => {
  const entry = writeModule(`import { Worker } from "node:worker_threads"
    const worker = new Worker("setInterval(() => {}, 1000)", { eval: true })
    export const act = () => worker`)
  const terminate = vi.spyOn(process.getBuiltinModule("node:worker_threads").Worker.prototype, "terminate")
  onTestFinished(() => terminate.mockRestore())
  const workers: Array<Worker> = []
  let endedEarly: ReadonlyArray<unknown> = []
  const act = (app: App<{ readonly act: () => Worker }>): void => {
    workers.push(app.module.act())
    endedEarly = [...terminate.mock.contexts]
  }
  const steps = play(call(100), { at: 200, node: "n2", fault: "crash", ms: 100 }, call())
  const { warnings } = await explore(
    () => ({ service: program<{ act: () => Worker }>(entry), actions: { act } }),
    steps
  )
  expect(endedEarly.includes(workers.at(-2))).toBe(true)
  expect(endedEarly.includes(workers.at(-1))).toBe(false)
  await vi.waitFor(() => expect(workers.map(({ threadId }) => threadId)).toEqual(workers.map(() => -1)), 60_000)
  expect(warnings).toEqual([expect.stringMatching(/thread is not simulated and not isolated/)])
})

it("delivers the callbacks and Promises of native addons in the order of the calls", async () => {
  // The test has loaded one of them before, and the program loads the other.
  createRequire(import.meta.url)("bcrypt")
  const entry = writeModule(`import argon2 from "argon2"
    import bcrypt from "bcrypt"
    const salt = Buffer.alloc(16)
    export const act = async () => {
      const [seen, began] = [[], Date.now()]
      const note = (name) => (result) => (seen.push(name), result)
      const [hash, other] = await Promise.all([
        bcrypt.hash("secret", bcrypt.genSaltSync(9)).then(note("slow")),
        argon2.hash("secret", { salt, memoryCost: 1024, timeCost: 2, parallelism: 1 }).then(note("promise")),
        bcrypt.hash("secret", bcrypt.genSaltSync(4)).then(note("fast"))
      ])
      const checks = [bcrypt.compare("secret", await bcrypt.hash("secret", 4)), argon2.verify(other, "wrong")]
      return [seen, await Promise.all(checks), Date.now() - began, hash]
    }`)
  const [first, second] = [await collect(entry), await collect(entry)]
  expect(first).toEqual([[["slow", "promise", "fast"], [true, false], 0, expect.any(String)]])
  expect(second).toEqual(first)
})

it("completes asynchronous reads of files", async () => {
  const folder = join(root, "public")
  mkdirSync(folder)
  writeFileSync(join(folder, "a"), "a")
  writeFileSync(join(folder, "b"), "b".repeat(200_000))
  const entry = writeModule(`import fs from "node:fs"
    import * as files from "node:fs/promises"
    import { text } from "node:stream/consumers"
    import { promisify } from "node:util"
    const folder = ${JSON.stringify(folder)}
    const [a, b, none] = ["a", "b", "none"].map((name) => folder + "/" + name)
    export const act = () => Promise.all([
      ...[b, a, none].map((file) => promisify(fs.stat)(file).then(({ size }) => size, ({ code }) => code)),
      promisify(fs.readFile)(a, "utf8"),
      text(fs.createReadStream(b)).then(({ length }) => length),
      files.readFile(a, "utf8"),
      files.readdir(folder),
      files.open(a).then((file) => file.readFile("utf8").finally(() => file.close()))
    ])`)
  expect(await collect(entry)).toEqual([[200_000, 1, "ENOENT", "a", 200_000, "a", ["a", "b"], "a"]])
})

const exploreCounted = (check: (count: number) => boolean): Promise<unknown> => {
  const entry = write({
    "app.mjs": 'export { default as act } from "counter"',
    "node_modules/counter/index.js": "let count = 0; module.exports = () => ++count"
  })
  return explore(({ always }: Checks) => ({
    service: program<{ readonly act: () => number }>(entry),
    actions: { act: (app) => always(check(callExport(app) as number), "refused") }
  }), { seed: 1, runs: 10, nodes: 1, settleMs: 0, reportDir: false })
}

it("does not blame a program for the counts that earlier runs have left in a package", async () => {
  const { message, reason } = await catchFailure(exploreCounted((count) => count <= 15))
  expect(reason).toBe("unrepeatable")
  expect(message).toMatch(/The likely cause is state in a package/)
})

it("doubts a failure if the first run now goes differently, but not if only its values differ", async () => {
  const exploreWith = (isSkipped: (count: number) => boolean): Promise<unknown> => {
    let count = 0
    return explore(({ always }: Checks) => ({
      service: (kv) => kv,
      actions: {
        act: async (kv, n) => {
          if (!isSkipped(++count)) await kv.set("count", String(count))
          always(n < 3, "too many")
        }
      }
    }), { seed: 1, runs: 10, nodes: 1, settleMs: 0, reportDir: false })
  }
  expect((await catchFailure(exploreWith((count) => count > 2))).reason).toBe("unrepeatable")
  expect((await catchFailure(exploreWith(() => false))).reason).toBe("always")
})

it("doubts a failure if a call of the first run is now refused, although that breaks no rule", async () => {
  let count = 0
  const { reason } = await catchFailure(explore(({ always }: Checks) => ({
    service: () => {},
    actions: {
      act: (_, n) => {
        const isAllowed = ++count <= 2
        always(isAllowed || n < 3, "refused")
        return isAllowed
      }
    }
  }), { seed: 1, runs: 10, nodes: 1, settleMs: 0, reportDir: false }))
  expect(reason).toBe("unrepeatable")
})
