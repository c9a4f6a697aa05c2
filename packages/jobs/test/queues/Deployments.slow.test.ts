/** Jobs whose workers are stopped, killed, cut off, or get no reply. */
import { type DistKv, InvalidRequest, OutcomeUnknown, type Txn } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { Shop } from "./Shop.ts"

const sole = { nodes: 1 }
const hang = () => Effect.uninterruptible(Effect.never)
const listAttempts = ({ runs }: Shop): ReadonlyArray<number> => runs.map(({ attempt }) => attempt)

describe("an orderly stop", () => {
  // fails-with: queue-stop-leaves-no-mark
  it.each(["close", "drain"])("by %s costs nothing, however often a kill follows it", (call) => {
    const shop = new Shop({ attempts: 1 }, sole)
    shop.add(2)
    for (let life = 1; life <= 6; life++) {
      shop.work("n1", hang, { concurrency: 2 })
      shop.cluster.until("both jobs together", () => shop.runs.length === 2 * life, 4000)
      shop.cluster.fork("n1", call === "close" ? shop.worker!.close() : shop.worker!.drain)
      shop.cluster.run(100)
      shop.kill("n1")
    }
    shop.work("n1", () => Effect.void)
    assert.deepStrictEqual([shop.drain(), listAttempts(shop)], [[0, 1], Array(14).fill(1)])
  })

  // fails-with: queue-resume-keeps-marks
  it("lets running jobs end, claims no others, and can be undone", () => {
    const shop = new Shop({}, sole)
    const countClaimed = () =>
      shop.list("queue/q/ready/").filter(({ value }) => Buffer.from(value).includes("claimed")).length
    shop.add(3)
    shop.work("n1", ({ data }) => Effect.sleep(data === 0 ? 1000 : 5000), { concurrency: 2 })
    shop.cluster.run(500)
    shop.cluster.fork("n1", shop.worker!.drain)
    shop.cluster.run(2000)
    assert.deepStrictEqual([shop.list("done/").length, shop.runs.length, countClaimed()], [1, 2, 0])
    shop.cluster.call("n1", Effect.andThen(shop.worker!.resume, Effect.sleep(100)))
    assert.strictEqual(countClaimed(), 2)
    shop.cluster.call("n1", shop.worker!.drain)
    assert.deepStrictEqual([shop.list("done/").length, shop.runs.length], [3, 3])
  })

  it("gives back a job whose handler does not stop, and its lease, before the process ends", () => {
    const shop = new Shop({}, sole)
    shop.add(1)
    shop.work("n1", hang)
    shop.cluster.run(500)
    shop.cluster.call("n1", Effect.andThen(shop.worker!.close({ timeout: 0 }), shop.worker!.giveBack))
    assert.include(shop.call((queue) => queue.counts), { waiting: 1, running: 0 })
    assert.isEmpty(shop.call((_, kv) => kv.leases.list()))
  })
})

describe("a kill", () => {
  // fails-with: queue-suspects-at-first-loss, queue-misses-lost-claims
  it("lets an idle worker restart all jobs at once", () => {
    const shop = new Shop({ attempts: 1 })
    shop.add(100)
    shop.work("n1", hang, { concurrency: 100 })
    shop.cluster.until("all jobs", () => shop.runs.length === 100)
    shop.work("n2", hang, { concurrency: 100 })
    shop.cluster.run(500)
    shop.kill("n1")
    shop.cluster.until("all jobs again", () => shop.runs.length === 200, 4000)
    assert.deepStrictEqual(listAttempts(shop), Array(200).fill(1))
  })
})

describe("a worker with a bad connection", () => {
  type Call = Effect.Effect<unknown, unknown>
  const unknown = Effect.fail(new OutcomeUnknown({ message: "no reply" }))
  const intercept = (kv: DistKv["Service"], change: (txn: Txn, call: Call) => Call): DistKv["Service"] => ({
    ...kv,
    txn: (txn) => Effect.suspend(() => change(txn, kv.txn(txn))) as never
  })

  // fails-with: queue-strands-unknown-claim
  it("runs the job of a claim without a reply, even if its watch is silent", () => {
    const shop = new Shop({}, sole)
    shop.add(3)
    shop.adapt = (kv) => ({
      ...intercept(kv, (txn, call) => "claim" in txn ? Effect.andThen(call, unknown) : call),
      watch: () => Stream.never
    })
    shop.work("n1", () => Effect.void)
    assert.deepStrictEqual([shop.drain(), listAttempts(shop)], [[0, 1, 2], [1, 1, 1]])
  })

  // fails-with: queue-strands-late-claim
  it("returns the job of a claim that arrives long after it was given up", () => {
    const shop = new Shop({}, sole)
    let claims = 0
    shop.add(2)
    shop.adapt = (kv) =>
      intercept(
        kv,
        (txn, call) =>
          "claim" in txn && claims++ === 0 ? Effect.andThen(Effect.forkDetach(Effect.delay(call, 3000)), unknown) : call
      )
    shop.work("n1", () => Effect.sleep(8000))
    shop.cluster.run(3500)
    assert.lengthOf(shop.list("queue/q/claim/"), 2)
    assert.deepStrictEqual([shop.drain(), listAttempts(shop)], [[0, 1], [1, 1]])
  })

  // The completion goes first with a shared txn, and then by itself.
  // fails-with: queue-bad-token-fails-commit
  it.each([1, 2, 3])("keeps its attempt if its token is refused %i times", (times) => {
    const shop = new Shop({ attempts: 1 }, sole)
    const refusal = Effect.fail(new InvalidRequest({ message: "a bad token", denied: "Unauthorized" }))
    let refusals = 0
    shop.add(1)
    shop.adapt = (kv) => intercept(kv, (_, call) => refusals-- > 0 ? refusal : call)
    shop.work("n1", () => Effect.sync(() => refusals = times))
    assert.deepStrictEqual([shop.drain(), listAttempts(shop)], [[0], [1]])
  })

  it("stores its result once its token is valid again", () => {
    const shop = new Shop({ attempts: 1 }, sole)
    const refusal = Effect.fail(new InvalidRequest({ message: "a bad token", denied: "Unauthorized" }))
    let validFrom = 0
    shop.add(1)
    shop.adapt = (kv) => intercept(kv, (_, call) => shop.cluster.now < validFrom ? refusal : call)
    shop.work("n1", () => Effect.sync(() => validFrom = shop.cluster.now + 11_000))
    assert.deepStrictEqual([shop.drain(), listAttempts(shop)], [[0], [1]])
  })
})
