import { randomUUID } from "node:crypto"
import { once } from "node:events"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { mkdir } from "node:fs/promises"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises"
import { assert, describe, expect, it, onTestFinished, vi } from "vitest"
import type { DistKv } from "../src/index.ts"
import {
  type Checks,
  ExplorationFailed,
  explore,
  type ExploreOptions,
  type ExploreReport,
  type FaultStep,
  type Step
} from "../src/testing/index.ts"

type Act = (kv: DistKv, checks: Checks) => unknown

const call: Step = { at: 1000, node: "n2", call: "act" }

const exploreAction = (act: Act, options: ExploreOptions): Promise<ExploreReport<"act">> =>
  explore((checks) => ({ service: (kv) => kv, actions: { act: (kv) => act(kv, checks) } }), {
    seed: 1,
    reportDir: false,
    settleMs: 0,
    ...options
  })

/** One call on a follower, and perhaps a fault there. */
const playOnce = (act: Act, fault?: Omit<FaultStep, "at">): Promise<ExploreReport<"act">> =>
  exploreAction(act, { steps: fault === undefined ? [call] : [call, { at: 1000, node: "n2", ...fault }] })

const catchFailure = async (exploration: Promise<unknown>): Promise<ExplorationFailed> => {
  const result: unknown = await exploration.catch((error: unknown) => error)
  assert.instanceOf(result, ExplorationFailed)
  return result
}

describe("inside the service", () => {
  it("all kinds of timers and clocks follow the simulation", async () => {
    const saved = setTimeout
    const seen: Array<unknown> = []
    await playOnce(async () => {
      const began = performance.now()
      const mark = (name: string): void => void seen.push(`${name} ${Math.round((performance.now() - began) / 1000)}`)
      clearTimeout(setTimeout(mark, 1000, "cleared"))
      const [interval, refreshed] = [setInterval(mark, 4000, "interval"), saved(mark, 10_000, "refreshed")]
      mark(await sleep(9000, "slept"))
      clearInterval(interval)
      refreshed.refresh()
      await once(AbortSignal.timeout(20_500), "abort")
      await nextTurn()
      for (let i = 0; i < 5; i++) await new Promise((resolve) => process.nextTick(resolve))
      seen.push(new Date().toISOString().slice(0, 19), Date.now() - new Date().getTime())
    })
    expect(seen).toEqual(["interval 4", "interval 8", "slept 9", "refreshed 19", "2026-01-01T00:00:20", 0])
    expect(new Date().toISOString()).not.toMatch(/^2026-01-01T00/)
  })

  it("randomness depends on the seed alone", async () => {
    const drawn: Array<ReadonlyArray<unknown>> = []
    for (const seed of [1, 1, 2]) {
      await exploreAction(() => drawn.push([Math.random(), randomUUID(), crypto.randomUUID()]), { seed, steps: [call] })
    }
    expect(drawn[1]).toEqual(drawn[0])
    expect(new Set(drawn.flat()).size).toBe(6)
  })

  it.each([["crash", []], ["freeze", [20, "finally"]], ["block", [20, "finally"]]] as const)(
    "a %s stops the code",
    async (fault, expected) => {
      const seen: Array<unknown> = []
      await playOnce(async (kv) => {
        const began = Date.now()
        try {
          await kv.set("a", "1")
          seen.push(Math.round((Date.now() - began) / 1000))
        } finally {
          seen.push("finally")
        }
      }, { fault, ms: 20_000, when: "after set" })
      expect(seen).toEqual(expected)
    }
  )

  it.each(["n1", "n2"])("a fault during a write on %s loses only its answer", async (node) => {
    const { errors } = await explore(() => ({
      service: (kv) => kv,
      actions: { act: (kv) => kv.set("a", "1") },
      verify: async (kv) => await kv.get("a") !== null
    }), { steps: [{ ...call, node }, { at: 0, fault: "isolate", ms: 8000, when: "during set" }] })
    expect(errors).toEqual({ OutcomeUnknown: 1 })
  })

  it("a graceful restart lets a job finish", async () => {
    const seen: Array<string> = []
    await playOnce((kv) => {
      kv.queue("q").work(async () => void seen.push(await sleep(10_000, "done")))
      return kv.queue("q").add(1)
    }, { fault: "restart", ms: 1000, when: "before job" })
    expect(seen).toEqual(["done"])
  })

  it("an outage that nothing catches restarts the process", async () => {
    const starts: Array<string> = []
    await explore(() => ({
      service: (kv, node) => (starts.push(node), kv),
      actions: { act: (kv) => void kv.set("a", "1") }
    }), { steps: [{ at: 500, node: "n2", fault: "isolate", ms: 8000 }, call] })
    expect(starts.toSorted()).toEqual(["n1", "n2", "n2", "n3"])
  })

  it("a test's own fake of fetch is used", async () => {
    vi.stubGlobal("fetch", async () => new Response("fake"))
    onTestFinished(() => void vi.unstubAllGlobals())
    await playOnce(async () => assert.equal(await (await fetch("http://127.0.0.1/")).text(), "fake"))
  })
})

it.each<readonly [string, (kv: DistKv, body: () => number) => Promise<unknown>]>([
  ["a lock", (kv, body) => kv.withLock("a", body)],
  ["a leader", (kv, body) => kv.whileLeader("a", body)],
  ["an update", (kv, body) => kv.collection<number>("c/").update("a", body, { initial: 0 })]
])("fails for a TypeError in %s only if nothing catches it", async (_, run) => {
  const body = (): number => {
    throw new TypeError("order is not iterable")
  }
  await playOnce((kv) => run(kv, body).catch(() => 0))
  expect((await catchFailure(playOnce((kv) => run(kv, body)))).reason).toBe("defect")
  expect((await catchFailure(playOnce((kv) => void run(kv, body)))).reason).toBe("defect")
})

it("retries a job whose fake fails as fetch does", async () => {
  let attempts = 0
  await playOnce((kv) => {
    kv.queue("q").work(() => {
      if (++attempts === 1) throw new TypeError("fetch failed")
    })
    return kv.queue("q").add(1)
  })
  expect(attempts).toBeGreaterThan(1)
})

describe("a run fails", () => {
  const inJob = (handler: () => unknown): Act => (kv) => {
    kv.queue("q").work(handler)
    return kv.queue("q").add(1)
  }
  const spin: Act = async (kv) => {
    while (true) await kv.get("a", { consistency: "stale" })
  }

  it.each<readonly [string, Act, RegExp]>([
    ["an assertion in a handler", inJob(() => assert.fail("wrong")), /^AssertionError: wrong/],
    ["a defect in a handler", inJob(() => JSON.parse("{")), /^SyntaxError/],
    ["a handler without an end", inJob(() => new Promise(() => {})), /^job q\(1\) never ends/],
    ["an error in a timer", () => void setTimeout(() => assert.fail("late"), 10), /^nothing has caught.*late/],
    ["a lost rejection", () => void Promise.reject(new Error("lost")), /^nothing has caught Error: lost/],
    ["a deadlock", (kv) => kv.withLock("a", () => kv.withLock("a", () => 1)), /^act\(1\) never ends/],
    ["a busy loop", spin, /^the service is in a loop/],
    ["a real file", () => mkdir(import.meta.dirname, { recursive: true }), /^the service uses real I\/O \(a file\)/],
    ["a condition that is not awaited", (kv, { always }) => always(kv.get("a") as never, "a"), /await the condition/]
  ])("for %s", async (_, act, message) => {
    expect((await catchFailure(playOnce(act))).message).toMatch(message)
  })

  it("if the service never starts", async () => {
    const test = { service: () => Promise.reject(new Error("no settings")), actions: { act: () => 1 } }
    const { message } = await catchFailure(explore(() => test, { steps: [], reportDir: false }))
    expect(message).toMatch(/^the service does not stay up: .*no settings/)
  })

  it("and says so if that does not repeat", async () => {
    let calls = 0
    const failure = await catchFailure(playOnce((_, { always }) => always(++calls > 1, "once")))
    expect(failure.reason).toBe("unrepeatable")
  })

  it("with a report in which the user's text stays text", async () => {
    const reportDir = mkdtempSync(join(tmpdir(), "distkv-report-"))
    onTestFinished(() => rmSync(reportDir, { recursive: true }))
    const text = "</title><script>x</script>\u001b[2J"
    const { message, reportFile } = await catchFailure(exploreAction(async (kv, { always, note }) => {
      await kv.set(text, text)
      note(text)
      always(false, text)
    }, { steps: [call], reportDir }))
    const page = readFileSync(reportFile!, "utf8")
    expect(page).toContain("set &#60;/title&#62;&#60;script&#62;")
    expect(page).not.toContain("<script")
    expect(message).not.toContain("\u001b")
  })
})

describe("an exploration", () => {
  it("does not pass in vain", async () => {
    const { message, reason } = await catchFailure(exploreAction((_, { sometimes }) => {
      sometimes(false, "a sale")
      throw new Error("sold out")
    }, { runs: 2 }))
    expect(reason).toBe("unreached")
    expect(message).toMatch(/act never succeeded in \d+ calls: Error: sold out\n.*"a sale"\) never held/)
  })

  it("gives delayed jobs and the service's own timers time before verify", async () => {
    const { runs } = await explore(() => {
      const open = new Set<number>()
      return {
        service: (kv) => {
          const queue = kv.queue<number>("q")
          queue.work(({ data }) => open.delete(data))
          return queue
        },
        actions: {
          job: (queue, n) => (open.add(n), queue.add(n, { delay: n === 1 ? "2m" : 0 })),
          timer: (_, n) => (open.add(n), void setTimeout(() => open.delete(n), 60_000))
        },
        verify: () => assert.isEmpty(open)
      }
    }, { runs: 6, seed: 1, faults: [] })
    expect(runs).toBe(6)
  })

  it.each<readonly [object, RegExp]>([
    [{ run: 5 }, /'run' is unknown; use one of: runs/],
    [{ runs: 0 }, /runs must be/],
    [{ faults: ["pause"] }, /'pause' is unknown/],
    [{ steps: [{ ...call, call: "akt" }] }, /'akt' is unknown/],
    [{ steps: [{ ...call, node: "n4" }] }, /'n4' is unknown/],
    [{ steps: [{ at: 0, fault: "crash", ms: 1, when: "during get" }] }, /'during get' is unknown/],
    [{ signal: AbortSignal.abort(new Error("enough")) }, /enough/]
  ])("refuses the options %o", async (options, message) => {
    await expect(exploreAction(() => 1, options)).rejects.toThrow(message)
  })

  it("refuses fake timers", async () => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    await expect(playOnce(() => 1)).rejects.toThrow(/useRealTimers/)
  })
})
