import { assert, describe, expectTypeOf, it } from "vitest"
import { connect, type DistKv, type MemoryDistKv, open, type OpenOptions } from "../src/index.ts"
import { closeAtEnd, countEntries, rejection } from "./Stores.ts"

const openStore = async (): Promise<MemoryDistKv> => {
  const kv = await open({ memory: true, logLevel: "none" })
  closeAtEnd(kv)
  return kv
}

describe("advanceTime", () => {
  it("ends a key when its time has passed, however long that is, and not before", async () => {
    const kv = await openStore()
    await kv.set("month", "1", { ttl: "30d" })
    await kv.set("lasting", "1")
    await kv.advanceTime("719h")
    assert.closeTo((await kv.get("month"))!.expiresInMs!, 3_600_000, 60_000)
    await kv.advanceTime("1h")
    assert.isNull(await kv.get("month"))
    assert.isNotNull(await kv.get("lasting"))
  })

  it("has shown the expiries to a watch when it resolves, in order", async () => {
    const kv = await openStore()
    await kv.set("late", "1", { ttl: "20m" })
    await kv.set("middle", "1", { lease: (await kv.leases.grant({ ttl: "10m" })).id })
    const { revision } = await kv.set("early", "1", { ttl: "5m" })
    const seen: Array<string> = []
    const watching = (async () => {
      for await (const message of kv.watch({ prefix: "" }, { sinceRevision: revision + 1 })) {
        if (message.type === "Changes") { for (const { key } of message.events) seen.push(key) }
      }
    })()
    await kv.advanceTime("20m")
    assert.deepStrictEqual(seen, ["early", "middle", "late"])
    await kv.close()
    await watching
  })

  it("ends more keys and leases than one heartbeat does", async () => {
    const kv = await openStore()
    for (let from = 0; from < 4500; from += 500) {
      await Promise.all(Array.from({ length: 500 }, async (_, i) => {
        await kv.set(`timed/${from + i}`, "1", { ttl: "1h" })
        await kv.set(`leased/${from + i}`, "1", { lease: (await kv.leases.grant({ ttl: "1h" })).id })
      }))
    }
    await kv.advanceTime("1h")
    assert.isEmpty((await kv.list({ prefix: "" })).entries)
  })

  it("counts a lease from its last keep-alive", async () => {
    const kv = await openStore()
    const { id } = await kv.leases.grant({ ttl: "1h" })
    await kv.advanceTime("50m")
    await kv.leases.keepAlive(id)
    await kv.advanceTime("50m")
    assert.strictEqual((await kv.leases.get(id)).id, id)
    await kv.advanceTime("10m")
    await rejection("LeaseNotFound", kv.leases.get(id))
  })

  it("leaves locks, leadership, held leases and live values as they are", async () => {
    const kv = await openStore()
    const held = [
      await kv.lock("job"),
      await kv.election("boss").campaign("me"),
      await kv.lease({ ttl: "10s" })
    ] as const
    await kv.set("presence", "1", { lease: held[2].id })
    const live = await kv.liveMap("presence")
    await kv.withLock("body", async ({ signal }) => {
      await kv.advanceTime("30d")
      assert.isFalse(signal.aborted)
    })
    assert.deepStrictEqual(held.map(({ signal }) => signal.aborted), [false, false, false])
    assert.isNull(await kv.tryLock("job"))
    assert.strictEqual((await kv.election("boss").leader())?.text(), "me")
    assert.isNotNull(await kv.get("presence"))
    assert.isTrue(live.state().hasLeader)
  })

  it("ends a wait for a lock that is due, and keeps the place of one that is not", async () => {
    const kv = await openStore()
    const lock = await kv.lock("job")
    const [short, long] = [rejection("LockTimeout", kv.lock("job", { wait: "1h" })), kv.lock("job", { wait: "3h" })]
    let hasEnded = false
    void short.then(() => hasEnded = true)
    await kv.advanceTime("50m")
    assert.isFalse(hasEnded)
    await kv.advanceTime("11m")
    assert.isTrue(hasEnded)
    await lock.release()
    await (await long).release()
    assert.strictEqual(await countEntries(kv, ""), 0)
  })

  it("fails no call of callers that never rest", async () => {
    const kv = await openStore()
    const calls = [
      () => kv.set("key", "1", { ttl: "1s" }),
      () => kv.list({ prefix: "" }),
      () => kv.withLock("job", () => kv.get("key")),
      () => kv.withLock("job", () => kv.get("key")),
      async () => (await kv.lease({ ttl: "10s" })).release()
    ]
    let isOver = false
    const callers = Promise.all(calls.map(async (call) => {
      while (!isOver) await call()
    }))
    await Promise.all([callers, kv.advanceTime("5m").finally(() => isOver = true)])
    assert.isEmpty(await kv.leases.list())
  })

  it("does not end an update that waits for its schema", async () => {
    const kv = await openStore()
    const validate = async (value: unknown) => {
      await kv.advanceTime("1h")
      return { value: value as number }
    }
    const counts = kv.collection("counts/", { "~standard": { version: 1, validate } })
    await counts.update("visits", (count) => count + 1, { initial: 0, timeout: "1m" })
    assert.strictEqual(await counts.get("visits"), 1)
  })

  it("refuses bad arguments, and stops for its signal and for close", async () => {
    const kv = await openStore()
    for (const duration of [-1, Number.NaN, Infinity, "soon", undefined]) {
      await rejection("InvalidRequest", kv.advanceTime(duration as number))
    }
    assert.include(
      (await rejection("InvalidRequest", kv.advanceTime("1s", { timeout: 1 } as object))).message,
      "timeout"
    )
    await rejection("Aborted", kv.advanceTime("1s", { signal: AbortSignal.abort() }))
    await Promise.all([rejection("Shutdown", kv.advanceTime("30d")), kv.close()])
    await rejection("Shutdown", kv.advanceTime("1s"))
  })

  it("belongs to stores in memory alone", async () => {
    expectTypeOf<DistKv>().not.toHaveProperty("advanceTime")
    expectTypeOf<Parameters<typeof open>>().toEqualTypeOf<[OpenOptions]>()
    const client = closeAtEnd(await connect({ endpoints: ["http://127.0.0.1:1"], logLevel: "none" })) as MemoryDistKv
    assert.include((await rejection("InvalidRequest", client.advanceTime("1s"))).message, "open({ memory: true })")
  })
})
