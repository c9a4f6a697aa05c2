/** Locks, leases and elections. A Promise cannot be interrupted, so a body is told to stop and then awaited. */
import { AsyncLocalStorage } from "node:async_hooks"
import { setTimeout as sleep } from "node:timers/promises"
import { assert, expect, it, vi } from "vitest"
import { type DistKv, type LogEntry, Op } from "../src/index.ts"
import { aborted, countEntries, openForTest, rejection } from "./Stores.ts"

/** Makes some commits, for which a release that did not wait for the body would have had time. */
const isStillLeased = async (kv: DistKv, lease: number): Promise<boolean> => {
  for (let i = 0; i < 5; i++) await kv.set("tick", "")
  return (await kv.leases.list()).some(({ id }) => id === lease)
}

it("bodies run one at a time, each in its caller's async context", async () => {
  const kv = await openForTest()
  const request = new AsyncLocalStorage<number>()
  const steps: Array<string> = []
  const work = async () => {
    steps.push("in")
    await kv.set("a", "")
    steps.push("out")
    return request.getStore()
  }
  assert.deepStrictEqual(await Promise.all([1, 2, 3].map((id) => request.run(id, () => kv.withLock("l", work)))), [
    1,
    2,
    3
  ])
  assert.strictEqual(steps.join(" "), "in out in out in out")
})

it("a loss aborts the signal; the call rejects with LockLost after the body has settled", async () => {
  const kv = await openForTest()
  const own = new Error("the query was cancelled")
  const endings = [() => "done", (signal: AbortSignal) => sleep(1, null, { signal }), () => Promise.reject(own)]
  const causes: Array<unknown> = []
  for (const end of endings) {
    let seen: unknown
    const call = kv.withLock("l", async ({ key, lease, signal }) => {
      await kv.delete(key)
      await aborted(signal)
      seen = [signal.reason.code, await isStillLeased(kv, lease)]
      return await end(signal)
    })
    causes.push((await rejection("LockLost", call)).cause)
    assert.deepStrictEqual(seen, ["LockLost", true])
  }
  assert.deepStrictEqual(causes, [undefined, undefined, own])
  assert.deepStrictEqual(await kv.leases.list(), [])
})

it.each(["withLock", "whileLeader"] as const)("%s holds on after an abort until the body has settled", async (name) => {
  const kv = await openForTest()
  const controller = new AbortController()
  let seen: unknown
  const call = kv[name]("l", async ({ lease, signal }) => {
    controller.abort()
    await aborted(signal)
    seen = [signal.reason.code, await isStillLeased(kv, lease)]
  }, { signal: controller.signal })
  await rejection("Aborted", call)
  assert.deepStrictEqual([seen, await kv.leases.list()], [["Aborted", true], []])
})

it("an abort hides neither the body's own error nor a result that it has already returned", async () => {
  const kv = await openForTest()
  const own = new Error("the cleanup failed")
  const first = new AbortController()
  const failing = async () => {
    first.abort()
    await kv.get("a")
    throw own
  }
  await expect(kv.withLock("l", failing, { signal: first.signal })).rejects.toBe(own)
  const second = new AbortController()
  const returning = () => {
    setImmediate(() => second.abort())
    return "paid"
  }
  assert.strictEqual(await kv.withLock("l", returning, { signal: second.signal }), "paid")
  assert.isTrue(second.signal.aborted)
})

it("a waiter leaves the queue when it is aborted, and a holder ignores its signal", async () => {
  const kv = await openForTest()
  const controller = new AbortController()
  const { signal } = controller
  const body = vi.fn<() => void>()
  {
    await using lock = await kv.lock("l", { signal })
    assert.isNull(await kv.tryLock("l"))
    await rejection("LockTimeout", kv.lock("l", { wait: "10ms" }))
    const waiters = [kv.lock("l", { signal }), kv.withLock("l", body, { signal })]
    await expect.poll(() => countEntries(kv, "lock/"), { timeout: 30_000 }).toBe(3)
    controller.abort()
    await Promise.all(waiters.map((waiter) => rejection("Aborted", waiter)))
    assert.deepStrictEqual([await countEntries(kv, "lock/"), lock.signal.aborted], [1, false])
    assert.isTrue((await kv.txn({ if: [lock.guard] })).succeeded)
  }
  assert.deepStrictEqual([await countEntries(kv, "lock/"), body.mock.calls], [0, []])
})

it("the signal of a handle is aborted when it is lost or released", async () => {
  const kv = await openForTest()
  const lock = await kv.lock("l")
  await kv.delete(lock.key)
  await lock.lost
  assert.strictEqual(lock.signal.reason.message, 'the lock "l" may be lost')
  await lock.release()
  const lease = await kv.lease({ ttl: "1m" })
  await kv.set("a", "", { lease: lease.id })
  await Promise.all([lease.release(), lease.release()])
  assert.strictEqual(lease.signal.reason.message, `lease ${lease.id} was released`)
  assert.deepStrictEqual([await kv.get("a"), await kv.leases.list()], [null, []])
})

it("the entry of a lock names the holder that open was given", async () => {
  const kv = await openForTest({ memory: true, holder: { host: "billing-1" } })
  assert.include(await kv.withLock("l", async ({ key }) => (await kv.get(key))?.text()), "billing-1")
})

it("whileLeader runs the body again after a loss, once it has settled, and logs the error of its stop", async () => {
  const log: Array<LogEntry> = []
  const kv = await openForTest({ memory: true, log: (entry) => log.push(entry), logLevel: "warn" })
  const steps: Array<string> = []
  const result = await kv.whileLeader("e", async ({ key, proclaim, signal }) => {
    await proclaim(`run ${steps.length}`)
    steps.push(String((await kv.election("e").leader())?.text()))
    if (steps.length > 1) return "done"
    await kv.delete(key)
    await aborted(signal)
    await kv.set("tick", "")
    steps.push("stopped")
    throw new Error("the cleanup failed")
  })
  assert.deepStrictEqual([result, steps], ["done", ["run 0", "stopped", "run 2"]])
  assert.match(log.map(({ message }) => message).join("\n"), /failed while it stopped: Error: the cleanup failed/)
})

it("an election can be observed, and resign ends all its campaigns", async () => {
  const kv = await openForTest()
  const election = kv.election("e")
  const leaders = election.observe()[Symbol.asyncIterator]()
  assert.isNull((await leaders.next()).value)
  const leadership = await election.campaign("ann")
  assert.strictEqual((await leaders.next()).value.text(), "ann")
  const waiting = rejection("LockLost", election.campaign("bob"))
  await expect.poll(() => countEntries(kv, "election/"), { timeout: 30_000 }).toBe(2)
  await election.resign()
  await waiting
  assert.deepStrictEqual([leadership.signal.aborted, await election.leader()], [true, null])
})

it("with onError, whileLeader resigns, reports the error, and campaigns again", async () => {
  const kv = await openForTest()
  const own = new Error("the job failed")
  const seen: Array<unknown> = []
  const onError = async (error: unknown) => seen.push(error, await kv.election("e").leader())
  const result = await kv.whileLeader("e", () => seen.length === 0 ? Promise.reject(own) : "done", { onError })
  assert.deepStrictEqual([result, seen], ["done", [own, null]])
})

it("onError can end the call by throwing, aborting or closing, and gets no error of the arguments", async () => {
  const kv = await openForTest()
  const fail = () => Promise.reject(new Error("the job failed"))
  const own = new Error("giving up")
  await expect(kv.whileLeader("e", fail, { onError: () => Promise.reject(own) })).rejects.toBe(own)
  const controller = new AbortController()
  await rejection(
    "Aborted",
    kv.whileLeader("e", fail, { signal: controller.signal, onError: () => controller.abort() })
  )
  await rejection("InvalidRequest", kv.whileLeader("", fail, { onError: () => Promise.reject(own) }))
  await rejection("InvalidRequest", kv.whileLeader("e", fail, { onError: true as never }))
  assert.isUndefined(await kv.whileLeader("e", fail, { onError: () => kv.close() }))
})

it("onError also gets the error of a body that close has stopped", async () => {
  const kv = await openForTest()
  const own = new Error("the cleanup failed")
  const onError = vi.fn<(error: unknown) => void>()
  await kv.whileLeader("e", async ({ signal }) => {
    void kv.close()
    await aborted(signal)
    throw own
  }, { onError })
  assert.deepStrictEqual(onError.mock.calls, [[own]])
})

it.each(["withLock", "whileLeader"] as const)(
  "%s aborts the signal of an ended body before the release",
  async (name) => {
    const kv = await openForTest()
    for (const end of [() => "done", () => Promise.reject(new Error("one task has failed"))]) {
      let seen: Promise<unknown> | undefined
      await Promise.allSettled([kv[name]("l", ({ guard, signal }) => {
        signal.addEventListener("abort", () => {
          seen = kv.txn({ if: [guard], then: [Op.set("a", "")] }).then((
            { succeeded }
          ) => [succeeded, signal.reason.code])
        })
        return end()
      })])
      assert.deepStrictEqual(await seen, [true, "LockLost"])
    }
  }
)

it.each(["withLock", "whileLeader"] as const)("%s returns its result if that abort aborts the caller", async (name) => {
  const kv = await openForTest()
  const controller = new AbortController()
  const call = kv[name]("l", ({ signal }) => {
    signal.addEventListener("abort", () => controller.abort())
    return "paid"
  }, { signal: controller.signal })
  assert.strictEqual(await call, "paid")
})

it("the listeners of signals run in the holder's context, also if another request closes the store", async () => {
  const kv = await openForTest()
  const request = new AsyncLocalStorage<string>()
  const seen: Array<unknown> = []
  const listen = ({ signal }: { readonly signal: AbortSignal }) =>
    signal.addEventListener("abort", () => seen.push(request.getStore()))
  await request.run("holder", async () => {
    for (const held of [kv.lock("l"), kv.lease({ ttl: "1m" }), kv.election("e").campaign("")]) listen(await held)
    await kv.whileLeader("f", (leadership) => {
      listen(leadership)
      void request.run("other", () => kv.close())
      return aborted(leadership.signal)
    })
  })
  await kv.close()
  assert.deepStrictEqual(seen, ["holder", "holder", "holder", "holder"])
})
