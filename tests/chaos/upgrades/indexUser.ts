/** Runs its parent's commands with the client of one build: `indexUser.ts PATH_OF_ITS_PROMISES_TS`. */
import type * as Promises from "distkv/promises"
import assert from "node:assert/strict"
import { pathToFileURL } from "node:url"
import { inspect } from "node:util"
import { makeUser, prefix, toKey, type User } from "./Users.ts"

const { connect }: typeof Promises = await import(pathToFileURL(process.argv[2]!).href)

const patient = { timeout: "20s" } as const

const definitions = {
  byEmail: { on: ["email"], unique: true },
  byTeam: { on: ["team", "number"] },
  third: { on: ["team"] },
  fourth: { on: ["number"] },
  fifth: { on: ["team", "email"] },
  byPlan: { on: [{ path: "plan", default: "free" }] }
} as const

export type IndexName = keyof typeof definitions

/** No record is stored with a plan. */
const withPlan: Promises.StandardSchema = {
  "~standard": { version: 1, validate: (value) => ({ value: { plan: "free", ...value as User } }) }
}

const openIndex = (kv: Promises.DistKv, name: IndexName) => {
  const users = kv.collection(prefix, withPlan, { indexes: { chosen: definitions[name] } })
  return users.index.chosen
}

const listKeys = async (
  list: (options: { readonly after: string | undefined }) => Promise<Promises.CollectionPage<unknown>>
): Promise<Array<string>> => {
  const keys: Array<string> = []
  for (let after: string | undefined;;) {
    const page = await list({ after, ...patient })
    keys.push(...page.entries.map(({ key }) => key))
    if ((after = page.next) === undefined) return keys
  }
}

const commands = {
  /** Returns the refusal, or null once the index is ready. */
  declare: (kv: Promises.DistKv, name: IndexName): Promise<string | null> =>
    openIndex(kv, name).ready(patient).then(() => null, ({ code, message }) => `${code}: ${message}`),

  /** Creates a record and changes its address. It and the others must be found, and their addresses be taken. */
  use: async (kv: Promises.DistKv, own: number, others: ReadonlyArray<number>): Promise<void> => {
    const { byEmail, byTeam } = definitions
    const users = kv.collection(prefix, undefined, { indexes: { byEmail, byTeam } })
    await users.set(toKey(own), { ...makeUser(own), email: "first@example.com" }, patient)
    await users.update(toKey(own), () => makeUser(own), patient)
    assert.equal(await users.index.byEmail.get(["first@example.com"], patient), null)
    for (const user of [own, ...others].map(makeUser)) {
      assert.deepEqual((await users.index.byEmail.get([user.email], patient))?.value, user)
      const { entries } = await users.index.byTeam.list({ prefix: [user.team, user.number], ...patient })
      assert.deepEqual(entries.map(({ value }) => value), [user])
      await assert.rejects(users.set("twin", user, patient), { code: "InvalidRequest", duplicate: ["email"] })
    }
  },

  /** Each of these indexes must list each record once. No write may run meanwhile. */
  audit: async (kv: Promises.DistKv, names: ReadonlyArray<IndexName>): Promise<void> => {
    const keys = (await listKeys(kv.collection(prefix).list)).toSorted()
    for (const name of names) assert.deepEqual((await listKeys(openIndex(kv, name).list)).toSorted(), keys, name)
  }
}

export type Commands = typeof commands

// Each command has a client of its own, because a node's port changes with each start.
const run = async (url: string, name: keyof Commands, args: ReadonlyArray<unknown>): Promise<unknown> => {
  await using kv = await connect({ endpoints: [url] })
  return await Reflect.apply(commands[name], undefined, [kv, ...args])
}

process.on("message", (message: Parameters<typeof run>) => {
  run(...message).then(
    (result) => process.send!({ result }),
    (error: unknown) => process.send!({ error: inspect(error) })
  )
})
