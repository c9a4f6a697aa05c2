/** Many callers that change one key at once. */
import { AsyncLocalStorage } from "node:async_hooks"
import { setImmediate } from "node:timers/promises"
import { assert, it } from "vitest"
import { connect, type StandardSchema } from "../src/index.ts"
import { closeAtEnd, makeDirectory, openForTest, quick, rejection } from "./Stores.ts"

const checkWith = (check: (value: number) => unknown): StandardSchema<number> => ({
  "~standard": {
    version: 1,
    validate: async (value) =>
      await check(value as number) === false ? { issues: [{ message: "refused" }] } : { value: value as number }
  }
})

const count = (length: number): Array<number> => Array.from({ length }, (_, n) => n)
const patient = { initial: 0, timeout: "60s" } as const

it("the functions of modify and update, and a schema's checks, run in their caller's context", async () => {
  const kv = await openForTest()
  const request = new AsyncLocalStorage<number>()
  const seen = new Set<boolean>()
  await Promise.all(
    count(20).flatMap((id) =>
      request.run(id, () => {
        const note = (): number => seen.add(request.getStore() === id).size
        return [
          kv.modify("a", () => [note(), { value: "0" }]),
          kv.collection("").update("a", note, patient),
          kv.collection("", checkWith(note)).update("a", note, patient)
        ]
      })
    )
  )
  assert.deepStrictEqual([...seen], [true])
})

it("updates with an asynchronous schema queue: each is checked twice, in order, and they share commits", async () => {
  const kv = await openForTest()
  let checks = 0
  const schema = checkWith(() => setImmediate(checks++))
  await kv.set("a", "0")
  const results = await Promise.all(count(500).map(() => kv.collection("", schema).update("a", (n) => n + 1, patient)))
  assert.deepStrictEqual([results.map(({ value }) => value - 1), checks], [count(500), 1000])
  assert.isBelow(new Set(results.map(({ revision }) => revision)).size, 500)
})

it("a check that refuses, hangs or is aborted fails only its own update", async () => {
  const kv = await openForTest()
  const controller = new AbortController()
  const add = (check: () => unknown, options?: object) =>
    kv.collection("", checkWith(check)).update("a", (n) => n + 1, { ...patient, ...options })
  await Promise.all([
    add(() => true),
    rejection("DecodeFailed", add(() => false)),
    rejection(
      "Aborted",
      add(() => setImmediate().then(() => new Promise(() => controller.abort())), { signal: controller.signal })
    ),
    add(() => true)
  ])
  await Promise.all([
    rejection("DeadlineExceeded", add(() => new Promise(() => undefined), { timeout: "100ms" })),
    add(() => true)
  ])
  assert.strictEqual((await kv.get("a"))?.text(), "3")
})

it("a value that was checked for an entry that has changed meanwhile is not written", async () => {
  const kv = await openForTest()
  await kv.set("a", "1")
  // A `set` through this store would wait for the update.
  const numbers = kv.collection("", checkWith((n) => n === 2 ? kv.transaction((tx) => tx.set("a", "10")) : true))
  assert.strictEqual((await numbers.update("a", (n) => n + 1, patient)).value, 11)
})

it("the asynchronous updates of several clients all count", async () => {
  const node = await openForTest({ ...quick, dataDir: makeDirectory(), http: { port: 0 } })
  const clients = await Promise.all([true, false].map((webSocket) => connect({ endpoints: [node.url!], webSocket })))
  const schema = checkWith(() => setImmediate())
  await Promise.all(
    [node, ...clients.map(closeAtEnd)].flatMap((kv) =>
      count(100).map(() => kv.collection("", schema).update("a", (n) => n + 1, patient))
    )
  )
  assert.strictEqual((await node.get("a"))?.text(), "300")
})
