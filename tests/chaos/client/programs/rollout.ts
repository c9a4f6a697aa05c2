/**
 * A service with a node, which creates and updates users until it is told to finish: `rollout.ts old|new FLAGS`. The
 * new version has the field `plan`, with a default, and two indexes that state it.
 */
import { type CollectionPage, type IndexListOptions, open, type StandardSchema } from "distkv/promises"
import { renameSync, writeFileSync } from "node:fs"
import { createRequire } from "node:module"
import { setTimeout as sleep } from "node:timers/promises"
import { isDeepStrictEqual, parseArgs } from "node:util"

interface User {
  readonly email: string
  readonly team: number
  /** The name of each write to the record. That of a write which sets the plan ends with `=PLAN`. */
  readonly writes: ReadonlyArray<string>
  readonly plan?: string
}

export interface Ledger {
  readonly acknowledged: Array<readonly [key: string, write: string]>
  readonly failures: Array<string>
}

export interface Audit {
  readonly problems: ReadonlyArray<string>
  readonly records: number
  /** The records that are stored without the field. */
  readonly withoutPlan: number
}

export type RolloutRequest = "write" | "count" | "finish" | { readonly audit: Ledger["acknowledged"] }

const text = { type: "string", default: "" } as const
const { values } = parseArgs({
  strict: false,
  options: { "data-dir": text, "ready-file": text, "node-id": text, raft: text, http: text, join: text }
})
const [version, nodeId, readyFile] = [process.argv[2]!, String(values["node-id"]), String(values["ready-file"])]
const toListen = (address: unknown) => ({ port: Number(String(address).split(":")[1]) })

const kv = await open({
  dataDir: String(values["data-dir"]),
  nodeId,
  raft: toListen(values.raft),
  http: toListen(values.http),
  ...values.join !== "" && { join: [String(values.join)] }
})

// Zod is installed for the run, and is no dependency of this folder.
const { z } = createRequire(import.meta.url)("zod")
const fields = { email: z.string(), team: z.number(), writes: z.array(z.string()) }
const oldSchema: StandardSchema<User> = z.object(fields)
const newSchema: StandardSchema<User> = z.object({ ...fields, plan: z.string().default("free") })

const byEmail = { on: ["email"], unique: true } as const
const plan = { path: "plan", default: "free" } as const
const openNew = () =>
  kv.collection("users/", newSchema, { indexes: { byEmail, byPlan: { on: [plan] }, byTeam: { on: ["team", plan] } } })
const users = version === "new" ? openNew() : kv.collection("users/", oldSchema, { indexes: { byEmail } })

const plans = ["free", "pro", "team"]
const teams = [0, 1, 2, 3, 4]
const sharedRecords = 50
const patient = { timeout: "30s" } as const
const ledger: Ledger = { acknowledged: [], failures: [] }
let turns = 0
let isWriting = true

/** Creates a record, updates an earlier one, and updates one that all replicas share. */
const takeTurn = async (turn: number): Promise<void> => {
  const keys = [turn, Math.floor(turn / 2)].map((n) => `${nodeId}-${version}-${n}`)
  for (const [step, key] of [...keys, `shared-${turn % sharedRecords}`].entries()) {
    const change = version === "new" && (turn + step) % 4 > 0 ? { plan: plans[turn % plans.length]! } : undefined
    const write = `${keys[0]}.${step}${change === undefined ? "" : `=${change.plan}`}`
    const initial = { email: `${key}@example.com`, team: turn % teams.length, writes: [] }
    const apply = (user: User): User => ({ ...user, ...change, writes: [...user.writes, write] })
    await (step === 0 ? users.set(key, apply(initial), patient) : users.update(key, apply, { initial, ...patient }))
      .then(() => ledger.acknowledged.push([key, write]), (error) => ledger.failures.push(`${write}: ${String(error)}`))
  }
}

const writeUntilFinish = async (): Promise<void> => {
  // The new version waits for its indexes, as before it takes requests. The other replicas write meanwhile.
  if (version === "new") await Promise.all(Object.values(openNew().index).map((index) => index.ready()))
  for (; isWriting; await sleep(5)) await takeTurn(turns++)
}

const audit = async (acknowledged: Ledger["acknowledged"]): Promise<Audit> => {
  const { get, index } = openNew()
  const problems: Array<string> = []
  const stored = new Map<string, string>()
  for await (const entry of kv.entries({ prefix: "users/" })) stored.set(entry.key.slice("users/".length), entry.text())
  const expected = Map.groupBy(acknowledged, ([key]) => key)
  const read = new Map<string, User>()
  for (const key of new Set([...expected.keys(), ...stored.keys()])) {
    const [user, writes] = [await get(key, patient), expected.get(key)?.map(([, write]) => write) ?? []]
    const lastPlan = user?.writes.findLast((write) => write.includes("="))?.split("=")[1] ?? "free"
    if (user !== null) read.set(key, user)
    if (!isDeepStrictEqual(user?.writes.toSorted(), writes.toSorted()) || user?.plan !== lastPlan) {
      problems.push(`${key} is ${JSON.stringify(user)} after the writes ${writes.join()}`)
    }
  }
  for (const [wanted, team] of plans.flatMap((one) => [undefined, ...teams].map((team) => [one, team] as const))) {
    const found: Array<readonly [string, User]> = []
    for (let [after, more]: [string | undefined, boolean] = [undefined, true]; more;) {
      const options: IndexListOptions = { after, limit: 200 }
      const page: CollectionPage<User> = await (team === undefined
        ? index.byPlan.list({ prefix: [wanted], ...options, ...patient })
        : index.byTeam.list({ prefix: [team, wanted], ...options, ...patient }))
      found.push(...page.entries.map(({ key, value }) => [key, value] as const))
      ;[after, more] = [page.next, page.more]
    }
    const filtered = [...read].filter(([, user]) => user.plan === wanted && (team ?? user.team) === user.team)
    if (
      found.length === 0 || found.length !== filtered.length || !isDeepStrictEqual(new Map(found), new Map(filtered))
    ) {
      problems.push(`${wanted}, team ${team ?? "any"}: the lookup has ${found.length} records, get ${filtered.length}`)
    }
  }
  return {
    problems,
    records: read.size,
    withoutPlan: [...stored.values()].filter((one) => !one.includes('"plan"')).length
  }
}

let writing: Promise<void> | undefined

const answer = async (request: RolloutRequest): Promise<unknown> => {
  if (typeof request === "object") return await audit(request.audit)
  if (request === "write") writing = writeUntilFinish()
  if (request !== "finish") return turns
  isWriting = false
  await writing
  return ledger
}

// A failure is an unhandled rejection, which ends the process and so the scenario.
process.on("message", (request: RolloutRequest) => void answer(request).then((reply) => process.send!(reply)))
process.once("SIGTERM", () => void kv.close().then(() => process.exit(0)))

const ready = { nodeId, pid: process.pid, raft: values.raft, http: `http://${String(values.http)}` }
writeFileSync(`${readyFile}.new`, JSON.stringify(ready))
renameSync(`${readyFile}.new`, readyFile)
