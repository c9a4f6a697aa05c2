/** I223, I224: `explore` finds no fault in a bank that is written with transactions, in either API. */
import { Collection, DistKv as Store, Transaction } from "@distkv/core"
import { isFull } from "@distkv/harness"
import { explore as exploreEffects } from "@distkv/simulator"
import { Effect, Option, Schema } from "effect"
import { assert, expect, it } from "vitest"
import type { DistKv } from "../../src/index.ts"
import { explore } from "../../src/testing/index.ts"

type Balances = ReadonlyArray<number>

const accounts = ["0", "1", "2"]
const opening = 20
const options = { runs: isFull ? 100 : 20, seed: 1, reportDir: false } as const

const choosePair = (n: number): readonly [string, string] => [`${n % 3}`, `${(n + 1) % 3}`]

const toBalances = (entries: ReadonlyArray<{ readonly key: string; readonly value: number }>): Balances =>
  accounts.map((account) => entries.find(({ key }) => key === account)?.value ?? opening)

const model = {
  initial: toBalances([]),
  transfer: (balances: Balances, n: number): readonly [Balances, number | null] => {
    const [from, to] = [n % 3, (n + 1) % 3]
    const left = balances[from]! - n
    return left < 0 ? [balances, null] : [balances.with(from, left).with(to, balances[to]! + n), left]
  },
  audit: (balances: Balances): readonly [Balances, Balances] => [balances, balances]
}

it("with Promises", async () => {
  const transfer = (kv: DistKv, n: number): Promise<number | null> =>
    kv.transaction(async (tx) => {
      const [balances, [from, to]] = [tx.collection(kv.collection<number>("balances/")), choosePair(n)]
      const [payer, payee] = await Promise.all([balances.get(from), balances.get(to)])
      const left = (payer ?? opening) - n
      if (left < 0) return null
      balances.set(from, left)
      balances.set(to, (payee ?? opening) + n)
      return left
    })
  const audit = (kv: DistKv): Promise<Balances> =>
    kv.transaction(async (tx) => {
      const balances = toBalances((await tx.collection(kv.collection<number>("balances/")).list()).entries)
      tx.set("audited", balances.join())
      return balances
    })
  const verify = async (kv: DistKv): Promise<void> =>
    assert.strictEqual((await audit(kv)).reduce((sum, one) => sum + one), 3 * opening)
  const report = await explore(
    () => ({ service: (kv: DistKv) => kv, actions: { transfer, audit }, model, verify }),
    options
  )
  assert.property(report.errors, "OutcomeUnknown")
  assert.isEmpty(report.warnings)
}, 900_000)

it("with Effect", async () => {
  const transfer = (bank: Collection<number>, n: number) =>
    Transaction.run(Effect.fnUntraced(function*(tx) {
      const [balances, [from, to]] = [tx.collection(bank), choosePair(n)]
      const left = Option.getOrElse(yield* balances.get(from), () => opening) - n
      if (left < 0) return null
      yield* balances.set(from, left)
      yield* balances.set(to, Option.getOrElse(yield* balances.get(to), () => opening) + n)
      return left
    }))
  const audit = (bank: Collection<number>) =>
    Transaction.run(Effect.fnUntraced(function*(tx) {
      const balances = toBalances((yield* tx.collection(bank).list()).entries)
      yield* tx.set("audited", balances.join())
      return balances
    }))
  const verify = (bank: Collection<number>) =>
    Effect.map(audit(bank), (balances) => assert.strictEqual(balances.reduce((sum, one) => sum + one), 3 * opening))
  const service = Collection.make("balances/", Schema.Int)
  const report = await exploreEffects(() => ({ service, actions: { transfer, audit }, model, verify }), options)
  assert.property(report.errors, "OutcomeUnknown")
  assert.isEmpty(report.warnings)
}, 900_000)

it("a write without tx is refused, and an open read is in the report and in the story (I252)", async () => {
  const few = { ...options, runs: 2, faults: [] }
  const slip = (kv: DistKv, n: number) => kv.transaction(() => kv.set(`paid/${n}`, ""))
  const pay = (kv: Store["Service"], n: number) => Transaction.run(() => kv.set(`paid/${n}`, ""))
  const refusal = /a transaction writes "paid/
  await expect(explore(() => ({ service: (kv: DistKv) => kv, actions: { slip } }), { ...few, reportDir: false }))
    .rejects.toThrow(refusal)
  await expect(
    exploreEffects(() => ({ service: Effect.service(Store), actions: { pay } }), { ...few, reportDir: false })
  )
    .rejects.toThrow(refusal)
  const test = {
    service: (kv: DistKv) => kv,
    actions: { pay: (kv: DistKv, n: number) => kv.transaction((tx) => void tx.get(`paid/${n}`)) }
  }
  expect((await explore(() => test, few)).warnings).toEqual([expect.stringMatching(/read of "paid.*Explored\.slow/)])
  const steps = [{ at: 0, node: "n1", call: "pay", n: 1 }] as const
  await expect(explore(() => ({ ...test, verify: () => false }), { seed: 1, steps, reportDir: false }))
    .rejects.toThrow(/n1 +# warning: a transaction returns while its read of "paid\/1"/)
}, 900_000)
