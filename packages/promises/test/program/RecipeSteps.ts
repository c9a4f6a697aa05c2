/** Leases, locks, elections and live values. The ids of locks' leases are random, so they are not compared. */
import { assert } from "vitest"
import { z } from "zod"
import type { Held, Live, LiveStatus } from "../../src/index.ts"
import { type Steps, takeUntil, type Tools } from "./Step.ts"

/** Ends a handle in both ways, in either order. */
const end = async ({ draw }: Tools, handle: AsyncDisposable, release: () => Promise<void>): Promise<void> => {
  for (const call of draw.random.shuffle([release, () => handle[Symbol.asyncDispose]()])) await call()
}

const release = async (tools: Tools, held: Held): Promise<void> => {
  assert.isFalse(held.signal.aborted)
  await end(tools, held, held.release)
  await held.lost
  await tools.see(held.signal.reason.code)
}

/** Waits until the copy has the revision, and closes it. */
export const followTo = async (tools: Tools, live: Live<LiveStatus>, revision: number): Promise<void> => {
  await takeUntil(live.changes(), (state) => state.revision >= revision)
  await tools.see(live.state())
  await end(tools, live, live.close)
}

export const neverStale = { staleAfter: "1h" } as const

export const recipeSteps: Steps = {
  leases: async (tools) => {
    const { Op, draw, kv, kv: { leases }, own, see } = tools
    const id = draw.random.int(1000, 2 ** 30)
    for (const ttl of ["1h", "2h"] as const) await see(leases.grant({ id, ttl }, draw.options()))
    await see(kv.set(own, draw.value(), { ...draw.options(), lease: id }))
    await see(kv.txn({ grant: { id: id + 1, ttl: "1h" }, then: [Op.set(`${own}a`, "", { lease: id + 1 })] }))
    const held = await kv.lease({ id: id + 2, ttl: "1h" }, draw.options())
    await see(leases.list({ ...draw.options(), limit: draw.random.int(1, 4) }))
    await release(tools, held)
    for (const one of [id, id + 1, held.id]) {
      await see(leases.keepAlive(one, draw.options()))
      await see(leases.get(one, draw.options()))
      await see(leases.revoke(one, draw.options()))
    }
    await see(kv.list({ prefix: own }))
  },

  locks: async (tools) => {
    const { draw, kv, own, see } = tools
    const options = { ...draw.options(), ttl: "1h", permits: 2 } as const
    const locks = [await kv.lock(own, options), (await kv.tryLock(own, options))!]
    await see(kv.tryLock(own, options))
    await see(kv.lock(own, { ...options, wait: 0 }))
    for (const lock of locks) {
      await see({ token: lock.token, ttl: lock.ttl, held: (await kv.txn({ if: [lock.guard] })).succeeded })
      await release(tools, lock)
      await see(kv.txn({ if: [lock.guard] }))
    }
  },

  bodies: async ({ draw, kv, own, see }) => {
    for (const call of [kv.withLock, kv.whileLeader]) {
      const signals: Array<AbortSignal> = []
      const run = (fails: boolean) =>
        call(own, async ({ guard, signal }) => {
          assert.isTrue(signals.every(({ aborted }) => aborted), "earlier holders were told to stop")
          signals.push(signal)
          const { succeeded } = await kv.txn({ if: [guard] }, { signal })
          return fails ? await kv.get("") : succeeded
        }, { ...draw.options(), ttl: "1h" })
      const runs = [true, false, ...draw.some(3, () => draw.flag())].map(run)
      await Promise.allSettled(runs)
      for (const result of runs) await see(result)
    }
  },

  elections: async (tools) => {
    const { draw, kv, own, see } = tools
    const election = kv.election(own, { ttl: "1h", timeout: "60s" })
    const leaders = election.observe()[Symbol.asyncIterator]()
    await see(leaders.next())
    const value = draw.bytes(21)
    const leadership = await election.campaign(value, { wait: "1m" })
    await see((await leaders.next()).value.value)
    await see(election.campaign(draw.value(), { wait: 0 }))
    // The same value is no change for observers.
    for (const next of [value, draw.bytes()]) await leadership.proclaim(next)
    await see((await leaders.next()).value.value)
    await leaders.return?.()
    await end(tools, leadership, leadership.resign)
    await election.campaign(draw.value())
    await election.resign()
    await see(election.leader())
  },

  "a leader that fails": async ({ draw, kv, own, see }) => {
    const errors: Array<unknown> = []
    const options = { ...draw.options(), value: draw.bytes(), onError: (error: unknown) => errors.push(error) }
    await kv.whileLeader(own, async ({ proclaim }) => {
      await see((await kv.election(own).leader())?.value)
      await proclaim(draw.value())
      if (errors.length === 0) throw new Error("the first run fails")
    }, options)
    assert.lengthOf(errors, 1)
  },

  "live values": async (tools) => {
    const { draw, kv, own, see } = tools
    await kv.set(own, "[1]")
    const one = await kv.live(own, z.array(z.int()), neverStale)
    const all = await kv.liveMap(own, undefined, { ...neverStale, format: draw.flag() ? "text" : "json" })
    const { revision } = await kv.setMany([[own, draw.random.pick(["[2]", "{}", "?"])], [`${own}a`, "3"]])
    for (const live of [one, all]) await followTo(tools, live, revision)
    await see([one.get(), all.get(own), await kv.get(own).then((entry) => entry?.text())])
  }
}
