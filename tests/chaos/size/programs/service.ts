/** A service that embeds a node or connects to servers, and runs the commands that its parent sends. */
import { writeFile } from "node:fs/promises"
import { setTimeout as sleep } from "node:timers/promises"
import { inspect } from "node:util"
import { type Observations, startBystander } from "./Bystander.ts"
import { awaitIndex, checkIndex, declareIndex } from "./Indexed.ts"
import { checkRecord, checkScan, keyOf, nowMs, type Records, scatter, valueOf } from "./Records.ts"
import { openStore, type Store, type Way } from "./Stores.ts"

const patient = { timeout: "60s" } as const
const longestRefusalMs = 300_000
const writers = 8

const stores = new Map<string, Store>()
let store: Store
let observe: () => Promise<Observations>
let refusals = 0

/** Repeats a call while it gets `Overloaded`. */
const insist = async <A>(call: () => Promise<A>): Promise<A> => {
  for (const deadline = nowMs() + longestRefusalMs;; refusals++) {
    try {
      return await call()
    } catch (error) {
      const { _tag, code, retryAfterMs = 0 } = error as { _tag?: string; code?: string; retryAfterMs?: number }
      if ((_tag ?? code) !== "Overloaded" || nowMs() > deadline) throw error
      await sleep(Math.max(100, retryAfterMs))
    }
  }
}

const runConcurrently = async (callers: number, calls: number, run: (i: number) => Promise<unknown>): Promise<void> => {
  let next = 0
  await Promise.all(Array.from({ length: callers }, async () => {
    while (next < calls) await run(next++)
  }))
}

const commands = {
  /** Chooses the store of the following commands. */
  use: async (way: Way, endpoints: ReadonlyArray<string>): Promise<void> => {
    store = stores.get(endpoints.join()) ?? await openStore(way, endpoints)
    stores.set(endpoints.join(), store)
  },
  /** Writes the last round of overwrites in scattered order, or all records if there is none. */
  write: (records: Records): Promise<void> => {
    const { bytes, endsAt, strides } = records
    const stride = strides?.at(-1) ?? 1
    const count = Math.ceil(records.count / stride)
    const size = Math.min(128, Math.floor(2 ** 20 / bytes))
    return runConcurrently(writers, count / size, (batch) => {
      const pairs = Array.from({ length: Math.min(size, count - batch * size) }, (_, i) => {
        const n = strides === undefined ? batch * size + i : stride * scatter(batch * size + i, count)
        return [keyOf(records, n), valueOf(records, n)] as const
      })
      return insist(() =>
        endsAt === undefined
          ? store.setMany(pairs, patient)
          : store.setExpiring(pairs, Math.ceil(endsAt - nowMs()), patient)
      )
    })
  },
  /** Checks so many different records. */
  get: (records: Records, gets: number, callers: number): Promise<void> =>
    runConcurrently(callers, gets, async (i) => {
      const n = scatter(i, records.count)
      checkRecord(records, n, await insist(() => store.get(keyOf(records, n), patient)))
    }),
  scan: (records: Records): Promise<void> =>
    insist(() => checkScan(records, store.entries({ prefix: records.prefix, ...patient }))),
  backUp: (file: string): Promise<void> => insist(() => writeFile(file, store.snapshot(patient))),
  /** Deletes in steps, as `distkv delete --prefix` does. */
  delete: async (prefix: string): Promise<void> => {
    while ((await insist(() => store.deleteRange({ prefix, limit: 2000, ...patient }))).more === true);
  },
  declareIndex,
  awaitIndex,
  checkIndex,
  readTerm: async (): Promise<number> => (await store.status()).term,
  takeRefusals: (): number => {
    const taken = refusals
    refusals = 0
    return taken
  },
  startBystander: async (timeoutMs: number | null): Promise<void> => {
    observe = await startBystander(store, timeoutMs ?? undefined)
  },
  observe: (): Promise<Observations> => observe()
}

export type Commands = typeof commands

process.on("message", ([name, ...args]: [keyof Commands, ...Array<unknown>]) => {
  Promise.resolve(Reflect.apply(commands[name], undefined, args)).then(
    (result: unknown) => process.send!({ result }),
    (error: unknown) => process.send!({ error: inspect(error) })
  )
})
