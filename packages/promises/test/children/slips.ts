/** What a transaction refuses and allows rests on the runtime's asynchronous context. It prints "ok". */
import assert from "node:assert/strict"
import { keyvStore } from "../../src/adapters/index.ts"
import { open } from "../../src/index.ts"

const kv = await open({ dataDir: process.argv.at(-1)!, logLevel: "error" })
const [balances, mails, cache] = [kv.collection<number>("balances/"), kv.queue("mails"), keyvStore(kv)]
const patiently = { timeout: "60s" } as const
const pause = (): Promise<void> => new Promise((resolve) => void setTimeout(resolve, 5))
await balances.set("ann", 100)

const slips: ReadonlyArray<() => unknown> = [
  () => balances.set("ann", 95),
  () => mails.add("paid"),
  () => kv.lock("ann"),
  () => kv.transaction(() => undefined),
  () => balances.get("ann")
]
for (const slip of slips) {
  const paying = kv.transaction(async (tx) => {
    await Promise.all([tx.get("other"), pause()])
    await slip()
    tx.collection(balances).set("ann", 0)
  }, patiently)
  await assert.rejects(paying, { code: "InvalidRequest", applied: "no" })
}
assert.equal(await balances.get("ann"), 100)

const worked = Promise.withResolvers()
let worker: ReturnType<typeof mails.work> | undefined
const pay = (n: number): Promise<void> =>
  kv.transaction(async (tx) => {
    worker ??= mails.work(async () => worked.resolve(await kv.set("sent", "1")))
    const balance = await tx.collection(balances).get("ann")
    await cache.set(`${n}`, "seen")
    await kv.outsideTransaction(async () => await kv.set(`audit/${n}`, String(await pause())))
    await kv.withLock(`payments/${n}`, pause)
    await worked.promise
    tx.collection(balances).set("ann", balance! - 5)
  }, patiently)
const bystander = async (): Promise<void> => {
  for (let n = 0; n < 20; n++) await kv.withLock("bystander", () => Promise.all([mails.add(n), pause()]))
}
await Promise.all([pay(1), bystander(), pay(2), pay(3)])
assert.equal(await balances.get("ann"), 85)
await kv.close()
process.stdout.write("ok\n")
