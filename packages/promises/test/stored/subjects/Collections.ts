/** The records of a collection, and from 0.9.0 on its indexes. Earlier records get their indexes in the test. */
import assert from "node:assert/strict"
import type { Part, Site, Subject } from "../Subject.ts"

interface User {
  readonly email: string
  readonly team: { readonly name: string }
  readonly age: number
}

const indexes = { email: { on: ["email"], unique: true }, team: { on: ["team.name", "age"] } } as const

const makeUser = (name: string, team: string, age: number): User => ({ email: `${name}@a`, team: { name: team }, age })

const openPlain = async (site: Site, part: Part) => (await site.connect()).collection<User>(`users-${part}/`)

const openIndexed = async (site: Site, part: Part) =>
  (await site.connect()).collection<User, User, typeof indexes>(`users-${part}/`, undefined, { indexes })

export const subject: Subject = {
  write: async (site, part) => {
    const users = await openPlain(site, part)
    await users.set("ann", makeUser("ann", "red", 30))
    if (site.has("0.9.0")) {
      const indexed = await openIndexed(site, part)
      for (const index of Object.values(indexed.index)) await index.ready()
      await assert.rejects(users.set("twin", makeUser("ann", "red", 1)), { code: "InvalidRequest" })
    }
    for (const name of ["bob", "eve"]) await users.set(name, makeUser(name, "blue", 9))
    await users.set("bob", makeUser("bob", "red", 9))
    await users.delete("eve")
  },

  check: async (site, part) => {
    const plain = await openPlain(site, part)
    assert.deepEqual(await plain.get("bob"), makeUser("bob", "red", 9))
    const addTwin = () => plain.set("twin", makeUser("bob", "red", 1))
    // The stored index refuses this before any process has declared it again.
    if (site.has("0.9.0")) await assert.rejects(addTwin(), { code: "InvalidRequest" })
    const { index: { email, team } } = await openIndexed(site, part)
    await Promise.all([email.ready(), team.ready()])
    assert.deepEqual([(await email.get(["ann@a"]))?.value.age, await email.get(["eve@a"])], [30, null])
    const { entries } = await team.list()
    assert.deepEqual(entries.map(({ value }) => value.email), ["bob@a", "ann@a"])
    await assert.rejects(addTwin(), { code: "InvalidRequest" })
  }
}
