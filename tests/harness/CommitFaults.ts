/** Fails each call of the store that one call of a user makes, in turn, and compares its `applied` with the store. */
import assert from "node:assert"
import { setTimeout as sleep } from "node:timers/promises"
import { inspect } from "node:util"

/** `refuse`: the store's call fails without effect. `lose`: it is executed, and its answer is lost. */
export type CommitFault = "refuse" | "lose" | null

/** The store of a trial asks this before each of its calls. */
export type ChooseFault = (kind: "read" | "write") => CommitFault

export interface StoredState {
  readonly entries: ReadonlyArray<{
    readonly key: string
    readonly modRevision: number
    readonly version: number
    readonly leaseId: number | null
  }>
  readonly leases: ReadonlyArray<number>
}

/** A new store, in which the call is prepared. */
export interface CommitTrial {
  /** If it fails, it rejects with an object that has `applied`. */
  readonly call: () => Promise<unknown>
  readonly read: () => Promise<StoredState>
  readonly close: () => Promise<unknown>
}

export interface CommitTerms {
  /** For a call that tries again until it succeeds. Its refusals end after two. */
  readonly persists?: boolean
  /** For a call that cleans up after any failure, and so never says "no". */
  readonly cleansUp?: boolean
}

interface Plan {
  /** The number of the first call that fails, from 0 on. */
  readonly at: number
  /** For that call and the next ones. */
  readonly faults: ReadonlyArray<CommitFault>
  /** The number of calls behind those that are refused. */
  readonly refusals: number
}

/** Longer than the pause after which background work repeats a write. */
const lateWritesMs = 350

/** Leaves out tickets and the entries of new leases, which end by themselves. Ids may be random, so it names no key. */
const listChanges = (before: StoredState, after: StoredState): ReadonlyArray<string> => {
  const isLasting = ({ key, leaseId }: StoredState["entries"][number]): boolean =>
    !key.startsWith(".distkv/turns/") && (leaseId === null || before.leases.includes(leaseId))
  const left = new Map(before.entries.filter(isLasting).map(({ key, modRevision }) => [key, modRevision]))
  const changes = before.leases.filter((id) => !after.leases.includes(id)).map(() => "a lease is revoked")
  for (const { key, modRevision, version } of after.entries.filter(isLasting)) {
    if (left.get(key) !== modRevision) changes.push(`a key has version ${version}`)
    left.delete(key)
  }
  return [...changes, ...Array.from(left, () => "a key is deleted")].sort()
}

const play = async (prepare: (choose: ChooseFault) => Promise<CommitTrial>, { at, faults, refusals }: Plan) => {
  const seen = { isCalling: false, kinds: [] as Array<"read" | "write">, hasWritten: false }
  const trial = await prepare((kind) => {
    if (!seen.isCalling) return null
    const behind = seen.kinds.push(kind) - 1 - at
    const planned = behind < 0 || behind >= faults.length + refusals ? null : faults[behind] ?? "refuse"
    const chosen = kind === "read" && planned !== null ? "refuse" : planned
    seen.hasWritten ||= kind === "write" && chosen !== "refuse"
    return chosen
  })
  const before = await trial.read()
  seen.isCalling = true
  const error = await trial.call().then(() => null, (error: { readonly applied?: unknown }) => error)
  seen.isCalling = false
  return { ...seen, error, close: trial.close, readChanges: async () => listChanges(before, await trial.read()) }
}

const describePlan = ({ at, faults, refusals }: Plan): string =>
  `from call ${at + 1} of the store on, ${faults.join(", ")}${refusals > 0 ? ", and refuse later ones" : ""}`

const listPlans = (kinds: ReadonlyArray<"read" | "write">, refusals: number): ReadonlyArray<Plan> =>
  kinds.flatMap((kind, at): ReadonlyArray<Plan> => {
    if (kind === "read") return [{ at, faults: ["refuse"], refusals: 0 }]
    const plans = [0, refusals].flatMap((later): ReadonlyArray<Plan> => [
      { at, faults: ["refuse"], refusals: later },
      { at, faults: ["lose"], refusals: later }
    ])
    // If writes run side by side, the first error is not the one that counts.
    return kinds[at + 1] === "write" ? [...plans, { at, faults: ["refuse", "lose"], refusals }] : plans
  })

/**
 * A call that succeeds must have done all its work once. One that says "no" must have left nothing. One whose writes
 * were all refused must not say "unknown". Returns a line for each trial that breaks one of these rules.
 */
export const failEachCommit = async (
  prepare: (choose: ChooseFault) => Promise<CommitTrial>,
  { cleansUp = false, persists = false }: CommitTerms = {}
): Promise<ReadonlyArray<string>> => {
  const plain = await play(prepare, { at: Infinity, faults: [], refusals: 0 })
  const expected = await plain.readChanges()
  await plain.close()
  assert.strictEqual(plain.error, null)
  assert.ok(plain.kinds.includes("write"), "the call has made no write")
  const problems: Array<string> = []
  const verdicts: Array<Promise<unknown>> = []
  for (const plan of listPlans(plain.kinds, persists ? 2 : Infinity)) {
    const { close, error, hasWritten, readChanges } = await play(prepare, plan)
    const judge = async (): Promise<string | false> => {
      if (error === null) return String(await readChanges()) !== String(expected) && "it succeeds with other changes"
      if (error.applied === "unknown") return !hasWritten && !cleansUp && 'it says "unknown" without any write'
      if (error.applied === undefined) return `it fails without applied: ${inspect(error)}`
      await sleep(lateWritesMs)
      const { length } = await readChanges()
      return length > 0 && `it says ${JSON.stringify(error.applied)} after ${length} changes`
    }
    verdicts.push(judge().then((found) => found && problems.push(`${describePlan(plan)}: ${found}`)).then(close))
  }
  await Promise.all(verdicts)
  return problems
}
