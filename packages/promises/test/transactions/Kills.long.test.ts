/** I223, I224 on real processes: three replicas and a client transfer between ten accounts while leaders are killed. */
import { drawPort, isAlive, until } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { assert, it, onTestFinished } from "vitest"
import { connect, type DistKv, type NodeOptions } from "../../src/index.ts"
import { type Kit, startOwner } from "../sharing/User.ts"
import { makeDirectory } from "../Stores.ts"

type Outcome = "done" | "no" | "unknown"
type Transfer = readonly [from: number, to: number, amount: number]

/** It also runs in other processes. The receipt is not read, so a second commit would raise its version. */
const transfer = ({ kv }: Pick<Kit, "kv">, id: number, [from, to, amount]: Transfer): Promise<Outcome> =>
  kv.transaction(async (tx) => {
    const accounts = tx.collection(kv.collection<number>("accounts/"))
    if (id % 20 === 0) {
      const sum = (await accounts.list()).entries.reduce((total, { value }) => total + value, 0)
      if (sum !== 0) throw new Error(`a transaction has seen the sum ${sum}`)
    }
    const [payer, payee] = await Promise.all([accounts.get(`${from}`), accounts.get(`${to}`)])
    accounts.set(`${from}`, (payer ?? 0) - amount)
    accounts.set(`${to}`, (payee ?? 0) + amount)
    tx.set(`receipts/${id}`, JSON.stringify([from, to, amount]))
  }, { timeout: id % 3 === 0 ? 300 : 5000 }).then(
    () => "done",
    (error) => error.applied == null || error.code === "InvalidRequest" ? Promise.reject(error) : error.applied
  )

/** Returns the number of committed transfers. */
const audit = async (kv: DistKv, outcomes: ReadonlyArray<Outcome>): Promise<number> => {
  const { entries, revision } = await kv.collection<number>("accounts/").list({ timeout: "60s" })
  const [balances, committed] = [Array.from({ length: 10 }, () => 0), new Set<number>()]
  for await (
    const { key, value: [from, to, amount], version } of kv.collection<Transfer>("receipts/").entries({
      atRevision: revision
    })
  ) {
    assert.strictEqual(version, 1, `transfer ${key} counts twice`)
    committed.add(Number(key))
    balances[from]! -= amount
    balances[to]! += amount
  }
  assert.deepStrictEqual(entries.map(({ value }) => value), balances)
  for (const [id, outcome] of outcomes.entries()) {
    if (outcome !== "unknown") assert.strictEqual(committed.has(id), outcome === "done", `transfer ${id}`)
  }
  return committed.size
}

it("through ten kills of the leader, the sum holds and no transfer counts twice", async ({ annotate }) => {
  const ports = await Promise.all(Array.from({ length: 6 }, () => drawPort()))
  const common = {
    peers: ports.slice(0, 3).map((port) => `127.0.0.1:${port}`),
    secret: crypto.randomUUID(),
    shared: false
  }
  const options = [0, 1, 2].map((i): NodeOptions => ({
    ...common,
    nodeId: `n${i}`,
    dataDir: makeDirectory(),
    raft: { port: ports[i]! },
    http: { port: ports[3 + i]! }
  }))
  const replicas = await Promise.all(options.map((one) => startOwner(one)))
  await using kv = await connect({
    endpoints: ports.slice(3).map((port) => `http://127.0.0.1:${port}`),
    logLevel: "none"
  })
  const [outcomes, done, load] = [[] as Array<Outcome>, [0, 0, 0, 0], { isOn: true }]
  onTestFinished(() => void (load.isOn = false))
  const killed = new Set<unknown>()
  const transferOn = async (place: number): Promise<void> => {
    const replica = replicas[place]
    if (killed.has(replica)) return await sleep(50)
    const id = outcomes.push("unknown") - 1
    const drawn: Transfer = [id % 10, (id + 1 + id % 9) % 10, 1 + id % 7]
    outcomes[id] = replica === undefined
      ? await transfer({ kv }, id, drawn)
      : await replica.run(transfer, id, drawn).catch((error) =>
        isAlive(replica.child) ? Promise.reject(error) : "unknown"
      )
    if (outcomes[id] === "done") done[place]!++
  }
  const killLeaders = async (): Promise<void> => {
    for (let kills = 0; kills < 10; kills++) {
      const before = [...done]
      await until(
        "each process has made transfers",
        120_000,
        () => done.every((n, i) => n >= before[i]! + 20) || undefined
      )
      const leader = await until("a leader", 60_000, async () => (await kv.status()).leader ?? undefined)
      const place = Number(leader.slice(1))
      killed.add(replicas[place])
      await replicas[place]!.kill()
      replicas[place] = await startOwner(options[place]!)
    }
    load.isOn = false
  }
  const callers = Array.from({ length: 8 }, async (_, i) => {
    while (load.isOn) await transferOn(i % 4)
  })
  await Promise.all([killLeaders(), ...callers])
  assert.isAtLeast(await audit(kv, outcomes), 800)
  const count = (outcome: Outcome): number => outcomes.filter((one) => one === outcome).length
  await annotate(`${done.join(" + ")} done, ${count("no")} refused, ${count("unknown")} unknown`)
}, 900_000)
