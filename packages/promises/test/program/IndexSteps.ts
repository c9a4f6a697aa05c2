/** Indexes, and `getMany` of a collection. */
import { assert } from "vitest"
import type { DecodeFailed } from "../../src/index.ts"
import { rejection } from "../Stores.ts"
import type { Steps } from "./Step.ts"

const indexes = { byMail: { on: ["mail"], unique: true }, byDay: { on: ["team.id", "day"] } } as const

export const indexSteps: Steps = {
  indexes: async ({ draw, kv, own, see }) => {
    const [users, reverse] = [kv.collection(own, undefined, { indexes }), draw.random.chance(0.5)]
    const make = (n: number) => ({ mail: `${n}@example.com`, team: { id: n % 2 }, day: new Date(n * 86_400_000) })
    await kv.setMany([0, 1, 2].map((n) => [`${own}old${n}`, JSON.stringify(make(n))]), { timeout: "60s" })
    const { byDay, byMail } = users.index
    for (const index of [byMail, byDay]) await index.ready({ timeout: "60s" })
    for (const n of [3, 4, 5]) await see(users.set(`new${n}`, make(n), draw.options()))
    const { applied, duplicate } = await rejection("InvalidRequest", users.set("twin", make(1), draw.options()))
    assert.deepStrictEqual([applied, duplicate], ["no", ["mail"]])
    await see(byMail.get(["4@example.com"], draw.options()))
    await see(byMail.get(["none"], draw.options()))
    const query = { prefix: [1], from: new Date(1), limit: 2, count: true, reverse } as const
    const first = await byDay.list({ ...query, ...draw.options() })
    const rest = await byDay.list({ ...query, ...draw.options(), after: first.next })
    assert.deepStrictEqual([first.entries.length, rest.entries.length, rest.count, rest.next], [2, 1, 3, undefined])
    await see([first, rest])
    await see(byMail.list({ ...draw.options(), to: "3", onInvalid: (_: DecodeFailed) => {} }))
    await see(users.getMany(["old1", "none", "new5"], draw.options()))
    await see(kv.transaction(async (tx) => {
      const { index, set } = tx.collection(users)
      const found = await Promise.all([
        index.byMail.get(["0@example.com"]),
        index.byMail.list({ limit: 1, reverse }),
        index.byDay.list({ prefix: [0], to: new Date(86_400_000 * 3) })
      ])
      set("old0", make(2))
      set("old2", make(0))
      return found
    }, draw.options()))
    await see(byMail.get(["0@example.com"], draw.options()))
  }
}
