/** Keys with a time to live or a lease, and a lock whose holder was killed. */
import { Op } from "@distkv/core"
import { Effect, Option, Scope } from "effect"
import assert from "node:assert/strict"
import { endLeases, farMs, listNames, type Part, type Subject, waitFor } from "../Subject.ts"

const findLease = (part: Part): number => part === "state" ? 1001 : 1002

export const subject: Subject = {
  write: async (site, part) => {
    const { has, kv, run } = site
    const at = (name: string): string => `expiry/${part}/${name}`
    await run(Effect.gen(function*() {
      const { id: lease } = yield* kv.leases.grant({ id: findLease(part), ttl: farMs })
      yield* kv.set(at("timed"), "1", { ttl: farMs })
      yield* kv.set(at("leased"), "1", { lease })
      for (const name of ["timed", "leased"]) yield* kv.set(at(name), "2", { keepLease: true })
      yield* kv.txn({ then: [Op.set(at("detached"), "1", { lease }), Op.set(at("ended"), "1", { ttl: 100 })] })
      yield* kv.set(at("detached"), "2")
      const { id: revoked } = yield* kv.leases.grant({ ttl: farMs })
      yield* kv.set(at("revoked"), "1", { lease: revoked })
      yield* kv.leases.revoke(revoked)
      // From 0.3.0 on, a lock's transaction grants its lease.
      yield* Scope.provide(kv.lock(`locks/${part}`, { ttl: farMs }), Scope.makeUnsafe())
    }))
    await waitFor("an expiry", async () => !(await listNames(site, at(""))).includes("ended"))
    // The writer is killed before this time is over, so the next node has to end the key.
    if (part === "log") await run(kv.set("expiry/soon", "1", { ttl: has("0.4.0") ? 5000 : 2000 }))
  },

  check: async (site, part) => {
    const { isRestored, kv, run } = site
    const prefix = `expiry/${part}/`
    const tryLock = (): Promise<boolean> => run(Effect.scoped(Effect.map(kv.tryLock(`locks/${part}`), Option.isSome)))
    if (!isRestored) {
      const { keys, ttl } = await run(kv.leases.get(findLease(part)))
      assert.deepEqual([keys, ttl], [[`${prefix}leased`], farMs])
      assert.equal((await run(kv.leases.revoke(findLease(part)))).deleted, 1)
      assert.equal(await tryLock(), false)
      await endLeases(site, `lock/locks/${part}/`)
    }
    assert.equal(await tryLock(), true)
    assert.deepEqual(await listNames(site, prefix), ["detached", "timed"])
    // This takes the time from the table of TTLs, and not from the entry.
    await run(kv.set(`${prefix}timed`, "3", { keepLease: true }))
    assert.equal((await run(kv.get(`${prefix}timed`))).ttl, farMs)
    await waitFor("the end of a short TTL", async () => (await listNames(site, "expiry/soon")).length === 0)
  }
}
