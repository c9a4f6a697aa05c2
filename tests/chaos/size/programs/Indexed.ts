/** The records as a collection with a schema, and a unique index on their addresses. */
import type { DistKv, StandardSchema } from "distkv/promises"
import { createRequire } from "node:module"
import { emailOf, keyOf, nowMs, type Records, scatter } from "./Records.ts"
import { withPromises } from "./Stores.ts"

interface User {
  readonly email: string
  readonly text: string
}

const patient = { timeout: "60s" } as const
const stallMs = 60_000

/** Zod is installed for the run, and is loaded only here, because it counts as the memory of an embedded node. */
const makeSchema = (): StandardSchema<User, User> => {
  const { z } = createRequire(import.meta.url)("zod")
  return z.object({ email: z.email(), text: z.string() })
}

const openUsers = (kv: DistKv, prefix: string) =>
  kv.collection(prefix, makeSchema(), { indexes: { byEmail: { on: ["email"], unique: true } } })

const withIndex = <A>(
  endpoints: ReadonlyArray<string>,
  { prefix }: Records,
  use: (users: ReturnType<typeof openUsers>) => Promise<A>
): Promise<A> => withPromises(endpoints, (kv) => use(openUsers(kv, prefix)))

/** Returns once the records are checked and the store is filling the index, as the errors of waits tell. */
export const declareIndex = (endpoints: ReadonlyArray<string>, records: Records): Promise<void> =>
  withIndex(endpoints, records, async ({ index: { byEmail } }) => {
    for (let [checked, deadline] = [0, nowMs() + stallMs];;) {
      const ended = await byEmail.ready({ timeout: "200ms" }).then(() => "it was ready at once", String)
      if (checked > 0 && /has indexed \d+ of the older records/.test(ended)) return
      const count = Number(/has checked (\d+) of the older records/.exec(ended)?.[1])
      if (count > checked) [checked, deadline] = [count, nowMs() + stallMs]
      if (!ended.includes("within the timeout") || nowMs() > deadline) throw new Error(ended)
    }
  })

export const awaitIndex = (endpoints: ReadonlyArray<string>, records: Records): Promise<void> =>
  withIndex(endpoints, records, (users) => users.index.byEmail.ready())

/** Throws unless the index has `count` entries, and finds a sample of that many records. */
export const checkIndex = (endpoints: ReadonlyArray<string>, records: Records, count: number): Promise<void> =>
  withIndex(endpoints, records, async ({ index: { byEmail } }) => {
    const page = await byEmail.list({ count: true, limit: 1, ...patient })
    if (page.count !== count) throw new Error(`the index has ${page.count} entries instead of ${count}`)
    for (let i = 0; i < Math.min(count, 2000); i++) {
      const n = scatter(i, count)
      const found = await byEmail.get([emailOf(records, n)], patient)
      if (records.prefix + found?.key !== keyOf(records, n)) throw new Error(`the index lacks ${keyOf(records, n)}`)
    }
  })
