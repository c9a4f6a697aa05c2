/** Transactions in each of their forms. Those in the log run again when it is replayed, and must end as they did. */
import * as Core from "@distkv/core"
import { Effect } from "effect"
import assert from "node:assert/strict"
import { farMs, type Site, type Subject, toText } from "../Subject.ts"

const { Guard, Op } = Core

/** A transaction of etcd inside of another one, with a compare over a range. */
const writeNested = async ({ url }: Site, prefix: string): Promise<void> => {
  const put = (value: string) => [{ request_put: { key: btoa(`${prefix}nested`), value: btoa(value) } }]
  const range = { key: btoa(prefix), range_end: btoa(`${prefix}~`) }
  const compare = [{ ...range, target: "VERSION", result: "GREATER", version: "0" }]
  const body = JSON.stringify({ success: [{ request_txn: { compare, success: put("held"), failure: put("failed") } }] })
  const reply = await fetch(`${url}/v3/kv/txn`, { method: "POST", body })
  assert(reply.ok, await reply.text())
}

/** A guard for an unchanged range, which fails once and then holds. */
const writeListing = ({ kv }: Site, prefix: string) =>
  Core.Transaction.run(Effect.fnUntraced(function*(tx: Core.Transaction) {
    const { length } = (yield* tx.list({ prefix: `${prefix}seats/` })).entries
    if (length === 0) yield* kv.set(`${prefix}seats/1`, "ann")
    yield* tx.set(`${prefix}taken`, String(length))
  }))

/** A batch and a guarded transaction with more than 128 keys. */
const writeWide = Effect.fnUntraced(function*({ kv }: Site, prefix: string) {
  const keys = Array.from({ length: 130 }, (_, i) => `${prefix}wide/${i}`)
  yield* kv.setMany(keys.map((key) => [key, "set"]))
  yield* kv.txn({ if: keys.map((key) => Guard.present(key)), then: keys.slice(1).map((key) => Op.delete(key)) })
})

export const subject: Subject = {
  write: (site, part) =>
    site.run(Effect.gen(function*() {
      const { has, kv } = site
      const prefix = `txns/${part}/`
      const at = (name: string): string => prefix + name
      const { revision } = yield* kv.setMany(["a/1", "a/2", "b/1", "b/2"].map((name) => [at(name), "1"]))
      const guards = [Guard.modRevision(at("a/1"), "=", revision), Guard.absent(at("held"))]
      const then = [Op.set(at("held"), "yes"), Op.deleteRange({ prefix: at("a/") })]
      for (const _ of ["holds", "fails"]) yield* kv.txn({ if: guards, then, else: [Op.set(at("failed"), "yes")] })
      yield* kv.txn({ then: [Op.get(at("a/1"), { atRevision: revision }), Op.set(at("past"), "read")] })
      yield* kv.deleteRange({ prefix: at("b/"), limit: 1 })
      if (has("0.4.0")) {
        yield* kv.txn({ then: [Op.increment(at("count"), { by: 40, window: farMs })] })
        yield* kv.txn({ then: [Op.increment(at("count"))] })
        yield* Effect.promise(() => writeNested(site, prefix))
      }
      if (has("0.7.0")) yield* writeListing(site, prefix)
      if (has("0.8.0")) yield* writeWide(site, prefix)
    })),

  check: async ({ connect, has, kv, run }, part) => {
    const prefix = `txns/${part}/`
    const { entries } = await run(kv.list({ prefix }))
    assert.deepEqual(Object.fromEntries(entries.map(({ key, value }) => [key.slice(prefix.length), toText(value)])), {
      "b/2": "1",
      held: "yes",
      failed: "yes",
      past: "read",
      ...has("0.4.0") && { count: "41", nested: "held" },
      ...has("0.7.0") && { "seats/1": "ann", taken: "1" },
      ...has("0.8.0") && { "wide/0": "set" }
    })
    if (!has("0.4.0")) return
    const { endsInMs, value } = await (await connect()).increment(`${prefix}count`)
    assert.deepEqual([value, endsInMs !== null], [42, true])
  }
}
