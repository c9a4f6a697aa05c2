/** I253: a transaction whose function lacks an `await` or a join commits all of its writes, or none. */
import { DistKv, DistKvLayer, Transaction as EffectTransaction } from "@distkv/core"
import { JobQueue } from "@distkv/jobs"
import { Effect, Logger, Schema } from "effect"
import { setTimeout as sleep } from "node:timers/promises"
import { assert, describe, it, onTestFinished } from "vitest"
import { z } from "zod"
import type { DistKv as Store, Transaction } from "../../src/index.ts"
import { openForTest, rejection } from "../Stores.ts"

/** As a service does that logs them, and continues. */
const allowUnhandledRejections = (): void => {
  const listeners = process.listeners("unhandledRejection")
  process.removeAllListeners("unhandledRejection").on("unhandledRejection", () => {})
  onTestFinished(async () => {
    await sleep(50)
    process.removeAllListeners("unhandledRejection")
    for (const listener of listeners) process.on("unhandledRejection", listener)
  })
}

const slow = z.int().refine(() => sleep(10, true))

describe("with Promises", () => {
  it.each<[string, (tx: Transaction, kv: Store) => Promise<unknown>]>([
    ["adds a job", async (tx, kv) => tx.add(await kv.queue("mails").ops(1))],
    ["adds a job with a priority", async (tx, kv) => tx.add(await kv.queue("mails").ops(1, { priority: 1 }))],
    ["adds a job with a slow schema", async (tx, kv) => tx.add(await kv.queue("mails", slow).ops(1))],
    ["adds an invalid job", async (tx, kv) => tx.add(await kv.queue("mails", z.int()).ops(0.5))],
    ["sets what a slow schema encodes", async (tx, kv) => tx.set("b", await kv.collection("c/", slow).encode("b", 1))],
    ["writes behind another Promise", async (tx) => tx.set("b", await Promise.resolve(1).then(String).then(String))],
    ["sets an invalid key", async (tx) => tx.set("", "1")],
    ["sets an invalid value", async (tx, kv) => tx.collection(kv.collection("c/", z.int())).set("b", 0.5)]
  ])("nothing is committed if a callback that is not awaited %s", async (_, callback) => {
    allowUnhandledRejections()
    const kv = await openForTest()
    const order = kv.transaction((tx) => {
      tx.set("order", "paid")
      void callback(tx, kv)
    })
    const { applied, message } = await rejection("InvalidRequest", order)
    assert.deepStrictEqual([applied, (await kv.list()).entries], ["no", []])
    assert.include(message, "await")
  })

  it("nor if it writes while the commit waits for a schema", async () => {
    allowUnhandledRejections()
    const kv = await openForTest()
    const written = Promise.withResolvers<boolean>()
    const order = kv.transaction((tx) => {
      tx.collection(kv.collection("c/", z.int().refine(() => written.promise))).set("order", 1)
      void sleep(20).then(() => tx.set("b", "1")).finally(() => written.resolve(true))
    })
    await rejection("InvalidRequest", order)
    assert.isEmpty((await kv.list()).entries)
  })

  it("a function that catches the error of a write commits its other writes, and leaves no listener", async () => {
    const kv = await openForTest()
    const listeners = process.listenerCount("unhandledRejection")
    await kv.transaction(async (tx) => {
      assert.throws(() => tx.set("", "1"))
      await Promise.allSettled([kv.queue("mails", z.int()).ops(0.5)])
      tx.set("order", "paid")
    })
    assert.isNotNull(await kv.get("order"))
    assert.strictEqual(process.listenerCount("unhandledRejection"), listeners)
  })

  it("many such functions at once add one listener to the process, which would warn of more than ten", async () => {
    const kv = await openForTest()
    const count = () => process.listenerCount("unhandledRejection") + process.listenerCount("uncaughtExceptionMonitor")
    const [before, all] = [count(), Promise.withResolvers<number>()]
    let waiting = 0
    await Promise.all(Array.from({ length: 20 }, () =>
      kv.transaction(async (tx) => {
        assert.throws(() => tx.set("", "1"))
        if (++waiting === 20) all.resolve(count())
        await all.promise
      })))
    assert.strictEqual(await all.promise, before + 1)
  })

  it("the open ops of another request do not hold up a commit", async () => {
    const kv = await openForTest()
    const [begun, committed] = [Promise.withResolvers<void>(), Promise.withResolvers<boolean>()]
    const other = begun.promise.then(() => kv.queue("mails", z.int().refine(() => committed.promise)).ops(1))
    await kv.transaction(async (tx) => {
      begun.resolve()
      await tx.get("order")
      tx.set("order", "paid")
    })
    committed.resolve(true)
    assert.lengthOf(await other, 2)
  })
})

type Forked = (tx: EffectTransaction, mails: JobQueue<number>) => Effect.Effect<unknown, unknown>

describe.each<[string, (effect: ReturnType<Forked>) => Effect.Effect<unknown>]>([
  ["forkChild", Effect.forkChild],
  ["forkDetach", Effect.forkDetach]
])("with Effect.%s", (_, fork) => {
  it.each<[string, Forked]>([
    ["writes", (tx) => tx.set("b", "1")],
    ["writes behind two reads", (tx) => Effect.all([tx.get("a"), tx.list({ prefix: "b" }), tx.set("b", "1")])],
    ["adds a job with a priority", (tx, mails) => Effect.flatMap(mails.ops(1, { priority: 1 }), tx.add)]
  ])("nothing is committed if a fiber that is not joined %s", (__, forked) =>
    Effect.gen(function*() {
      const mails = yield* JobQueue.make("mails", Schema.Int)
      const order = EffectTransaction.run((tx) => Effect.andThen(tx.set("order", ""), fork(forked(tx, mails))))
      assert.include(yield* Effect.flip(order), { _tag: "InvalidRequest", applied: "no" })
      assert.isEmpty((yield* (yield* DistKv).list()).entries)
    }).pipe(Effect.provide([DistKvLayer.memory, Logger.layer([])]), Effect.runPromise))
})
