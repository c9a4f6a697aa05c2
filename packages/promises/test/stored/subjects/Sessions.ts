/** Write sessions. A write that is repeated after the upgrade gets its first answer, and does not run again. */
import * as Core from "@distkv/core"
import { Effect } from "effect"
import assert from "node:assert/strict"
import { type Part, readText, type Site, type Subject } from "../Subject.ts"

/** Each write has the same place in its session whenever it is sent. Returns the revisions of their answers. */
const send = ({ has, kv, run }: Site, part: Part, session: string): Promise<Array<number>> => {
  const key = `sessions/${part}/value`
  const at = (sequence: number) => ({ idempotencyKey: { session, sequence } })
  const writes: ReadonlyArray<Effect.Effect<{ readonly revision: number }, unknown>> = [
    kv.set(key, "1", at(1)),
    kv.delete(key, at(2)),
    kv.setMany([[key, "2"], [`${key}-too`, "2"]], at(3)),
    ...has("0.2.0") ? [kv.txn({ then: [Core.Op.set(key, "3")] }, at(4))] : [],
    ...has("0.4.0") ? [kv.txn({ then: [Core.Op.increment(key)] }, at(5))] : []
  ]
  return run(Effect.forEach(writes, Effect.map(({ revision }) => revision)))
}

export const subject: Subject = {
  write: async (site, part) => {
    const { session } = await site.run(site.kv.openSession())
    const revisions = await send(site, part, session)
    await site.run(site.kv.set(`sessions/${part}/answers`, JSON.stringify({ session, revisions })))
  },

  check: async (site, part) => {
    const { isRestored, kv, run } = site
    const { revisions, session } = JSON.parse(await readText(site, `sessions/${part}/answers`))
    if (isRestored) return await assert.rejects(send(site, part, session), { _tag: "SessionExpired" })
    assert.deepEqual(await send(site, part, session), revisions)
    assert.equal((await run(kv.get(`sessions/${part}/value`))).modRevision, revisions.at(-1))
    assert.partialDeepStrictEqual(await run(kv.outcome(session, 1)), { _tag: "Applied", revision: revisions[0] })
  }
}
