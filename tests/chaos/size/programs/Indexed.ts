/** The records as a collection with a unique index on their addresses. */
import type { DistKv } from "distkv/promises"
import { emailOf, keyOf, nowMs, type Records, scatter } from "./Records.ts"

const patient = { timeout: "60s" } as const

const withIndex = async <A>(
  endpoints: ReadonlyArray<string>,
  { prefix }: Records,
  use: (users: ReturnType<typeof openUsers>) => Promise<A>
): Promise<A> => {
  const { connect } = await import("distkv/promises")
  await using kv = await connect({ endpoints })
  return await use(openUsers(kv, prefix))
}

const openUsers = (kv: DistKv, prefix: string) =>
  kv.collection(prefix, undefined, { indexes: { byEmail: { on: ["email"], unique: true } } })

/** Returns once the store is filling the index, as the error of a wait tells. */
export const declareIndex = (endpoints: ReadonlyArray<string>, records: Records): Promise<void> =>
  withIndex(endpoints, records, async ({ index: { byEmail } }) => {
    for (const deadline = nowMs() + 60_000;;) {
      const ended = await byEmail.ready({ timeout: "1s" }).then(() => "it was ready at once", String)
      if (/has indexed \d+ of the older records/.test(ended)) return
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
