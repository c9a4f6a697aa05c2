/** A broken service does not pass, and a correct one does. */
import { assert, describe, expect, it } from "vitest"
import { z } from "zod"
import { type DistKv, Guard, Op } from "../../src/index.ts"
import { explore, type ExploreOptions, type ExploreReport, type Step } from "../../src/testing/index.ts"
import { call, catchFailure, play } from "./Exploring.ts"

type Act = (kv: DistKv, n: number) => unknown

const exploreAction = (act: Act, options: ExploreOptions = play(call())): Promise<ExploreReport<"act">> =>
  explore(() => ({ service: (kv) => kv, setup: (kv) => kv.set("old/a", '"text"'), actions: { act } }), options)

const inJob = (handler: Act): Act => (kv) => {
  kv.queue("q", z.number(), { attempts: 1 }).work(() => handler(kv, 0))
  return kv.queue("q").add(1)
}

it("a DecodeFailed is a defect unless the service catches it", async () => {
  const read = (kv: DistKv): Promise<unknown> => kv.collection("old/", z.number()).get("a")
  for (const act of [read, inJob(read)]) expect((await catchFailure(exploreAction(act))).reason).toBe("defect")
  await exploreAction((kv) => read(kv).catch(() => 0))
})

it("an action that only gives server errors is unreached", async () => {
  const { message } = await catchFailure(exploreAction(() => new Response("", { status: 500 })))
  expect(message).toMatch(/act never succeeded in 1 calls: ServerError: status 500/)
  await exploreAction(() => new Response("", { status: 499 }))
})

it("the report counts jobs, and warns of a handler that never succeeded", async () => {
  expect(await exploreAction(inJob(() => Promise.reject(new Error("no mail"))))).toMatchObject({
    jobs: { q: { succeeded: 0, failed: 1 } },
    warnings: ["the handler of q never succeeded in 1 attempts: Error: no mail"]
  })
  const addTwo: Act = (kv, n) => Promise.all([inJob(() => {})(kv, n), kv.queue("q").add("no number")])
  expect(await exploreAction(addTwo)).toMatchObject({ jobs: { q: { succeeded: 1, failed: 1 } }, warnings: [] })
})

it("setup runs once, before any service, and its error fails the run", async () => {
  const seen: Array<unknown> = []
  const test = {
    service: async (kv: DistKv) => seen.push((await kv.get("sum", { consistency: "stale" }))?.text()),
    actions: { act: () => {} }
  }
  await explore(
    () => ({ ...test, setup: (kv) => kv.increment("sum") }),
    play({ at: 9, node: "n1", fault: "crash", ms: 9 })
  )
  expect(seen).toEqual(["1", "1", "1", "1"])
  await expect(explore(() => ({ ...test, setup: (kv) => kv.set("", "") }), play())).rejects.toThrow(/^setup has failed/)
})

describe("the recovery", () => {
  const crash: Step = { at: 0, fault: "crash", ms: 500, when: "after txn" }
  const probed = (...steps: ReadonlyArray<Step>): ExploreOptions => ({ ...play(...steps), recovery: true })
  const whileBusy = (ttl?: number): Act => async (kv) => {
    const { succeeded } = await kv.txn({ if: [Guard.absent("busy")], then: [Op.set("busy", "", { ttl })] })
    return succeeded ? await kv.delete("busy") : new Response("", { status: 409 })
  }

  it("fails for a key that a crash leaves behind, with given steps only on request", async () => {
    const { message, reason } = await catchFailure(exploreAction(whileBusy(), probed(call(), crash)))
    expect(reason).toBe("unrecovered")
    expect(message).toMatch(/probe act\(5\) → status 409.*recovery: true, steps/s)
    await exploreAction(whileBusy(), play(call(), crash))
  })

  it("is checked by default, with a crash after each write and no later call", async () => {
    const options = { seed: 1, runs: 12, faults: ["crash"], settleMs: 0, reportDir: false, nodes: 1 } as const
    expect((await catchFailure(exploreAction(whileBusy(), options))).reason).toBe("unrecovered")
    await exploreAction(whileBusy(), { ...options, recovery: false })
  })

  it("waits out a TTL, and only warns of a long one", async () => {
    expect((await exploreAction(whileBusy(20_000), probed(call(), crash))).warnings).toEqual([])
    expect((await exploreAction(whileBusy(3_600_000), probed(call(), crash))).warnings)
      .toEqual([expect.stringMatching(/act still fails on n1.*once busy expires in 35\d\d/)])
  })

  it.each([["after set", true], ["before set", false]] as const)(
    "accepts a refusal that a call explains which crashed %s",
    async (when, refusesIfSet) => {
      const act: Act = async (kv, n) => {
        if (n === 1) await kv.set("flag", "")
        else if ((await kv.get("flag") !== null) === refusesIfSet) throw new Error("refused")
      }
      expect((await exploreAction(act, probed(call(), { ...crash, when }))).faults).toEqual({ crash: 1 })
    }
  )

  it("accepts that a role has moved to another node", async () => {
    const { faults } = await explore(() => ({
      service: async (kv, node) => (await kv.set("newest", node), kv),
      actions: { act: async (kv, _, node) => assert.equal((await kv.get("newest"))?.text(), node) }
    }), probed({ at: 1000, node: "n1", fault: "crash", ms: 500 }))
    expect(faults).toEqual({ crash: 1 })
  })

  it("counts probes for no model, assertion or counter", async () => {
    const seen: Array<string> = []
    const report = await explore(({ always, sometimes }) => ({
      service: () => {},
      actions: {
        act: (_, n, node) => {
          always(n === 1, "a probe")
          sometimes(n > 1, "a probe")
          return seen.push(`${n} ${node}`)
        }
      },
      model: { initial: 0, act: () => [0, 1] }
    }), probed(call(), { at: 0, node: "n3", fault: "slow", ms: 1 }))
    expect(seen).toEqual(["1 n2", "2 n1", "3 n2", "4 n3"])
    expect(report).toMatchObject({ actions: { act: { succeeded: 1 } }, sometimes: { "a probe": 0 } })
  })
})

it("tries a crash after each write without later calls", async () => {
  const lastWrites = new Set<unknown>()
  await explore(() => ({
    service: (kv) => kv,
    actions: {
      act: async (kv) => {
        for (const key of "abcd") await kv.setMany([[`${key}/`, ""], ["last", key]])
      }
    },
    verify: async (kv) => lastWrites.add((await kv.get("last"))?.text())
  }), { seed: 1, runs: 14, nodes: 1, settleMs: 0, faults: ["crash", "freeze", "isolate", "block"] })
  expect(lastWrites).toEqual(new Set("abcd"))
})

it.each([1, 2, 3])("tries that crash after a range delete that has found keys, with the seed %i", async (seed) => {
  const readCount = async (kv: Pick<DistKv, "get">): Promise<number> => Number((await kv.get("count"))?.text() ?? 0)
  const failure = await catchFailure(explore(() => ({
    service: (kv) => kv,
    actions: {
      add: (kv, n) => kv.txn({ then: [Op.set(`cart/${n}`, ""), Op.increment("count")] }),
      count: readCount,
      // It leaves nothing to clear in a run that calls the actions in turn.
      order: (kv) => kv.txn({ then: [Op.deleteRange({ prefix: "cart/" }), Op.set("count", "0")] }),
      clear: (kv) => kv.deleteRange({ prefix: "cart/" }).then(() => kv.set("count", "0"))
    },
    verify: async (kv) => await readCount(kv) <= (await kv.list({ prefix: "cart/" })).entries.length
  }), { seed, nodes: 1, settleMs: 0, recovery: false, reportDir: false }))
  expect(failure.reason).toBe("verify")
})

it("names a store that the nodes share", async () => {
  let shared: DistKv
  const test = { service: (kv: DistKv) => shared = kv, actions: { act: () => shared.get("a") } }
  const steps = play({ at: 500, node: "n3", fault: "crash", ms: 2000 }, call())
  await expect(explore(() => test, steps)).rejects.toThrow(/never ends.*n2 uses the store of n3/)
})

it("tells a transaction as one call, and shows where a long value has changed", async () => {
  const act: Act = async (kv, n) => {
    await kv.transaction(async (tx) => tx.set("sum", `${Number((await tx.get("sum"))?.text() ?? 0) + 1}`))
    await kv.set("long", JSON.stringify({ name: "x".repeat(300), size: n }))
  }
  const test = { service: (kv: DistKv) => kv, actions: { act }, verify: () => false }
  const { message } = await catchFailure(explore(() => test, play(call(), call(1000, "n3"))))
  expect(message).toContain("transaction: get sum (nothing), set sum = 1 → ok\n")
  expect(message).toContain("transaction: get sum (1), set sum = 2 → ok, after 1 conflict\n")
  expect(message).not.toMatch(/getMany|txn/)
  expect(message).toMatch(/set long = …x+","size":2\}/)
})
