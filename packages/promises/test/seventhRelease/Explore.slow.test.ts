/** A user's tests with the `explore` of the seventh release. They pass on 0.7.0, which has printed their steps. */
import type { DistKv } from "@distkv/promises"
import { type Checks, ExplorationFailed, explore, type ExploreOptions, type Step } from "@distkv/promises/testing"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { assert, expect, it, onTestFinished } from "vitest"
import { signal } from "../fifthRelease/Store.ts"

const makeWallet = (kv: DistKv, retries: boolean) => {
  const balances = kv.collection<number>("balances/")
  const add = (amount: number) => balances.update("ann", (sum) => sum + amount, { initial: 0 })
  return {
    balance: async () => await balances.get("ann") ?? 0,
    deposit: (amount: number) => retries ? add(amount).catch(() => add(amount)) : add(amount)
  }
}

const exploreWallet = (retries: boolean, options: ExploreOptions) =>
  explore(() => ({
    service: (kv) => makeWallet(kv, retries),
    actions: { deposit: (wallet, n) => wallet.deposit(n), balance: (wallet) => wallet.balance() },
    model: { initial: 0, deposit: (sum, n) => [sum + n], balance: (sum) => [sum, sum] }
  }), { reportDir: false, ...options })

const exploreCharges = (options: ExploreOptions) =>
  explore(({ always }: Checks) => {
    const charged = new Set<number>()
    return {
      service: (kv) => {
        const charges = kv.queue<number>("charges")
        charges.work(({ data: order }) => {
          always(!charged.has(order), "a card was charged twice")
          charged.add(order)
        })
        return charges
      },
      actions: { order: (charges, n) => charges.add(n) }
    }
  }, { reportDir: false, ...options })

const catchFailure = async (exploration: Promise<unknown>): Promise<ExplorationFailed> => {
  const error = await exploration.catch((thrown: unknown) => thrown)
  assert(error instanceof ExplorationFailed, String(error))
  return error
}

it("printed steps repeat a double deposit, and pass after its repair", async () => {
  const reportDir = mkdtempSync(join(tmpdir(), "distkv-seventh-"))
  onTestFinished(() => rmSync(reportDir, { recursive: true }))
  const steps: ReadonlyArray<Step> = [
    { at: 1000, node: "n2", call: "deposit", n: 1 },
    { at: 1000, node: "n2", fault: "isolate", ms: 8000, when: "during modify" },
    { at: 12300, node: "n2", call: "balance", n: 2 }
  ]
  const error = await catchFailure(exploreWallet(true, { seed: 1, steps, reportDir }))
  expect(error).toMatchObject({ name: "ExplorationFailed", reason: "model", seed: 1, steps })
  assert.strictEqual(dirname(error.reportFile!), reportDir)
  assert.include(readFileSync(error.reportFile!, "utf8"), "deposit(1)")
  expect(await exploreWallet(false, { seed: 1, steps })).toMatchObject({
    ...{ seed: 1, runs: 1, undecided: 0, faults: { isolate: 1 }, errors: { OutcomeUnknown: 1 } },
    actions: { deposit: { succeeded: 0, failed: 1 }, balance: { succeeded: 1, failed: 0 } }
  })
})

it("printed steps repeat a job that runs twice", async () => {
  const steps: ReadonlyArray<Step> = [
    { at: 1000, node: "n1", call: "order", n: 1 },
    { at: 1000, fault: "crash", ms: 2000, when: "after job" }
  ]
  const error = await catchFailure(exploreCharges({ seed: 1, steps }))
  expect(error).toMatchObject({ reason: "always", reportFile: null })
  assert.include(error.message, "a card was charged twice")
})

it("each fault strikes", async () => {
  const ofOneNode = ["crash", "restart", "freeze", "block", "isolate", "deafen", "slow", "skew"] as const
  const faults = [...ofOneNode, "crashAll", "isolateAll"] as const
  const steps = faults.map((fault, index): Step => ({ at: 1000 + 3000 * index, node: "n2", fault, ms: 500 }))
  const report = await exploreWallet(false, { steps })
  assert.deepStrictEqual(report.faults, Object.fromEntries(faults.map((fault) => [fault, 1])))
})

it("a fault waits for the nth moment, and verify runs on each node", async () => {
  const [written, verified] = [new Set<number>(), new Set<string>()]
  const steps: ReadonlyArray<Step> = [
    { at: 0, fault: "crash", ms: 500, when: "after note", nth: 2 },
    ...[1000, 2000, 9000].map((at) => ({ at, node: "n2", call: "write" }))
  ]
  const report = await explore(({ note, sometimes }: Checks) => ({
    service: (kv, node) => ({ kv, home: node }),
    actions: {
      write: async ({ home, kv }, n, node) => {
        sometimes(home === node, "at home")
        note("about to write")
        await kv.set("a", String(n))
        written.add(n)
      }
    },
    verify: (_, node) => verified.add(node)
  }), { steps, nodes: 5, settleMs: 1000, reportDir: false })
  expect(report).toMatchObject({ faults: { crash: 1 }, sometimes: { "at home": 1 } })
  assert.deepStrictEqual([...written], [2, 4])
  assert.sameMembers([...verified], ["n1", "n2", "n3", "n4", "n5"])
})

it("an exploration keeps to its options", async () => {
  const report = await exploreWallet(false, { seed: 7, runs: 8, faults: ["isolate"], signal })
  assert.deepStrictEqual([report.seed, report.runs, Object.keys(report.faults)], [7, 8, ["isolate"]])
  await expect(exploreWallet(false, { signal: AbortSignal.abort(new Error("enough")) })).rejects.toThrow("enough")
  await expect(exploreWallet(false, { nodes: 0 })).rejects.toThrow(TypeError)
})
