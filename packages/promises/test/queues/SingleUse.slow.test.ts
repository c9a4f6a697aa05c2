/** The `ops` of a job add one job, so only one commit may have them. */
import { assert, it } from "vitest"
import { Guard, JobFailed } from "../../src/index.ts"
import { forEachKind } from "../Kinds.ts"
import { rejection } from "../Stores.ts"

const patiently = { timeout: "60s" } as const

forEachKind((store) => {
  // fails-with: ops-are-committed-twice, unexecuted-ops-stay-taken
  it("a second commit is refused, and one that did not execute them does not count", async () => {
    const [kv, mails] = [store(), store().queue("mails")]
    const [first, second] = [await mails.ops(1), await mails.ops(2)]
    assert.isFalse((await kv.txn({ if: [Guard.present("absent")], then: first })).succeeded)
    await rejection("CompareFailed", kv.transaction((tx) => [tx.add(first), tx.guard(Guard.present("absent"))]))
    await rejection("InvalidRequest", kv.transaction((tx) => [tx.add(first), tx.add(first)]))
    const idempotencyKey = { session: (await kv.openSession()).session, sequence: 1 }
    for (const _ of [1, 2]) await kv.txn({ then: first }, { idempotencyKey, ...patiently })
    await kv.transaction((tx) => tx.add(second), patiently)
    for (const ops of [first, second]) {
      assert.include((await rejection("InvalidRequest", kv.txn({ else: ops }))).message, "call ops for each job")
      await rejection("InvalidRequest", kv.transaction((tx) => tx.add(ops)))
    }
    assert.strictEqual((await mails.counts()).waiting, 2)
  })

  it("the second job that commits them fails", async () => {
    const [orders, receipts] = [
      store().queue("orders", { attempts: 1, keepCompleted: "1h" }),
      store().queue("receipts")
    ]
    const ops = await receipts.ops("thanks")
    await using _ = orders.work((job) => job.commit(...ops))
    await orders.result((await orders.add(1)).id)
    assert.instanceOf(await orders.result((await orders.add(2)).id).catch((error: unknown) => error), JobFailed)
    assert.strictEqual((await receipts.counts()).waiting, 1)
  })
})
