/**
 * A runner's entry and its two leases: one for its membership, and one for its shard locks. So all locks can be dropped
 * at once while the runner stays registered.
 */
import { type DistKv, type Entry, Guard, Op } from "@distkv/core"
import { Effect, Schema, Semaphore } from "effect"
import { ClusterRefused, decoder, orSkip } from "./Failures.ts"
import { idOf, type Layout } from "./Layout.ts"

export interface RunnerStore {
  readonly kv: DistKv["Service"]
  readonly keys: Layout
  /** The time to live of both leases, in milliseconds. */
  readonly ttl: number
  /** The deadline of each call, in milliseconds. */
  readonly timeout: number
}

const RunnerRecord = Schema.Struct({
  runner: Schema.String,
  healthy: Schema.Boolean,
  machineId: Schema.Int,
  lockLease: Schema.Int
})
type RunnerRecord = typeof RunnerRecord.Type

export const decodeRunner = orSkip(decoder(RunnerRecord))
const decodeMachineId = orSkip(decoder(Schema.Int))

/** A Snowflake keeps ten bits of the machine id. */
const machineIds = 1024

/** The next free id. The lowest free one could pass a dead runner's id to a machine whose clock is behind. */
const nextMachineId = Effect.fnUntraced(function*(last: Entry | null, machines: ReadonlyArray<Entry>) {
  const taken = new Set(machines.map(({ key }) => Number(idOf(key))))
  const after = (last && (yield* decodeMachineId(last))) ?? -1
  for (let step = 1; step <= machineIds; step++) {
    const id = (after + step) % machineIds
    if (!taken.has(id)) return id
  }
  return yield* new ClusterRefused({
    reason: "NoMachineId",
    message: `all ${machineIds} machine ids are in use: stop a runner, and wait for shardLockExpiration`
  })
})

/** Changes a runner's entry, if there is one. Returns false if `change` declines by returning null. */
export const updateRunner = Effect.fnUntraced(function*(
  { keys, kv, timeout }: RunnerStore,
  address: string,
  change: (record: RunnerRecord, entry: Entry) => RunnerRecord | null
) {
  const key = keys.runner(address)
  let [entry] = (yield* kv.getMany([key], { timeout })).entries
  while (entry != null) {
    const record = yield* decodeRunner(entry)
    const next = record && change(record, entry)
    if (next === null) return false
    const result = yield* kv.txn({
      if: [Guard.modRevision(key, "=", entry.modRevision)],
      then: [Op.set(key, JSON.stringify(next), { keepLease: true })],
      else: [Op.get(key)]
    }, { timeout })
    if (result.succeeded) break
    entry = result.responses[0]
  }
  return true
})

const revoke = ({ kv, timeout }: RunnerStore, lease: number) =>
  Effect.catchTag(Effect.asVoid(kv.leases.revoke(lease, { timeout })), "LeaseNotFound", () => Effect.void)

/** Writes a runner's entry, and returns its machine id. */
const writeRunner = Effect.fnUntraced(function*(
  store: RunnerStore,
  address: string,
  lease: number,
  record: Omit<RunnerRecord, "machineId">
) {
  const { keys, kv, timeout } = store
  const key = keys.runner(address)
  const reads = [Op.get(key), Op.get(keys.lastMachine), Op.list({ prefix: keys.machines, limit: machineIds })] as const
  let { responses } = yield* kv.txn({ then: reads }, { timeout })
  while (true) {
    const [entry, last, { entries: machines }] = responses
    // A restarted runner does not wait for its predecessor's locks to expire, and fences it if it still runs.
    const previous = entry && (yield* decodeRunner(entry))
    if (previous !== null && previous.lockLease !== record.lockLease) yield* revoke(store, previous.lockLease)
    const own = machines.find(({ leaseId }) => leaseId === lease)
    const machineId = own === undefined ? yield* nextMachineId(last, machines) : Number(idOf(own.key))
    const take = [Op.set(keys.machine(machineId), address, { lease }), Op.set(keys.lastMachine, String(machineId))]
    const result = yield* kv.txn({
      if: [
        Guard.modRevision(key, "=", entry?.modRevision ?? 0),
        Guard.modRevision(keys.lastMachine, "=", last?.modRevision ?? 0)
      ],
      then: [Op.set(key, JSON.stringify({ ...record, machineId }), { lease }), ...(own === undefined ? take : [])],
      else: reads
    }, { timeout })
    if (result.succeeded) return machineId
    responses = result.responses
  }
})

export interface LockLease {
  readonly id: number
  /** The shards that `acquire` has returned, with the revisions of their locks. */
  readonly held: Map<string, number>
}

export const makeRegistration = (store: RunnerStore, address: string) => {
  const { keys, kv, timeout, ttl } = store
  const oneAtATime = Semaphore.makeUnsafe(1).withPermits(1)
  let member: number | null = null
  let locks: LockLease | null = null
  /** All member leases so far. After a stall, the entry may still be on one that has ended. */
  const memberships = new Set<number | null>()
  let hasRegistered = false

  const grant = Effect.map(kv.leases.grant({ ttl }, { timeout }), ({ id }) => id)

  const forget = (lease: number): Effect.Effect<void> =>
    Effect.sync(() => {
      if (member === lease) member = null
      if (locks?.id === lease) locks = null
    })

  const register = Effect.fnUntraced(
    function*(runner: string, healthy: boolean) {
      hasRegistered = true
      const lease = member ??= yield* grant
      memberships.add(lease)
      locks ??= { id: yield* grant, held: new Map() }
      return yield* writeRunner(store, address, lease, { runner, healthy, lockLease: locks.id })
    },
    Effect.tapErrorTag("LeaseNotFound", ({ lease }) => forget(lease)),
    Effect.retry({ times: 1, while: (error) => error._tag === "LeaseNotFound" }),
    oneAtATime
  )

  /** The lock lease, granted if there is none. Null if a successor has registered under this address. */
  const ensureLocks = oneAtATime(Effect.gen(function*() {
    if (locks !== null) return locks
    const id = yield* grant
    const isOwn = yield* updateRunner(
      store,
      address,
      (record, { leaseId }) => memberships.has(leaseId) ? { ...record, lockLease: id } : null
    )
    if (isOwn) return locks = { id, held: new Map() }
    yield* Effect.logWarning(`Another runner has registered as ${address}: give each runner its own address`)
    return yield* Effect.as(revoke(store, id), null)
  }))

  const keepAlive = (lease: number | null | undefined) =>
    lease == null
      ? Effect.void
      : Effect.catchTag(kv.leases.keepAlive(lease, { timeout }), "LeaseNotFound", () => forget(lease))

  return {
    register,
    ensureLocks,
    forget,
    locks: (): LockLease | null => locks,
    keepAlive: Effect.suspend(() => Effect.forEach([member, locks?.id], keepAlive, { concurrency: 2, discard: true })),
    releaseAll: Effect.suspend(() =>
      locks === null ? Effect.void : Effect.andThen(revoke(store, locks.id), forget(locks.id))
    ),
    /** Leaves a successor's entry, and keeps the machine id: a runner that is stopping still draws ids. */
    unregister: Effect.gen(function*() {
      const { entries: [entry] } = yield* kv.getMany([keys.runner(address)], { timeout })
      if (entry == null || (hasRegistered && !memberships.has(entry.leaseId))) return
      yield* kv.delete(entry.key, { ifRevision: entry.modRevision, timeout })
    }).pipe(Effect.retry({ while: (error) => error._tag === "CompareFailed" }))
  }
}

export type Registration = ReturnType<typeof makeRegistration>
