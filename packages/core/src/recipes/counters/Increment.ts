/** Writes one increment: as a txn, or with `modify` while a member or the server is too old for that. */
import { Effect } from "effect"
import type { DistKv, EntryChange, WriteOptions } from "../../DistKv.ts"
import { type CompareFailed, InvalidRequest, type WriteError } from "../../DistKvError.ts"
import { addToCount, describeCountFlaw } from "../../domain/counters/Count.ts"
import type { Entry } from "../../domain/Entry.ts"
import type { Revision } from "../../domain/Position.ts"
import type { Increment, TxnIncrementResponse } from "../../domain/Txn.ts"
import { type Checked, invalid } from "../../requests/Checks.ts"
import { now } from "../Store.ts"

/** The result of an increment. */
export interface IncrementResult extends Omit<TxnIncrementResponse, "created"> {
  /** The revision of the write. Calls that were summed have the same one. */
  readonly revision: Revision
}

/** The errors of an increment. It is an `InvalidRequest` if the value is no counter, or would overflow. */
export type IncrementError = Exclude<WriteError, CompareFailed>

export type CounterStore = Pick<DistKv["Service"], "txn" | "get" | "modify">

export interface CounterWrite extends Pick<WriteOptions, "idempotencyKey"> {
  readonly key: string
  readonly increment: Increment
  /** On the monotonic clock, in milliseconds. */
  readonly deadline: number
}

/** Released versions have no code for these refusals, so they are known by their words. */
const refusalsOfOlder: ReadonlyArray<RegExp> = [
  /^(this call needs every member|not every member)/,
  /^then\[0\]: the operation set has the unknown option "increment"/,
  /^not a transaction: /,
  /^(no such route|Idempotency-Key is for writes under)/
]

const isUnsupported = ({ message }: InvalidRequest): boolean => refusalsOfOlder.some((words) => words.test(message))

/** Only an entry that was just read tells its time. `entry` may be newer than `read`, and lack it. */
const decideChange = (
  { increment: { by, window }, key }: CounterWrite,
  read: Entry | null,
  entry: Entry | null
): readonly [Checked<Omit<IncrementResult, "revision">>, EntryChange] => {
  const isAsRead = entry?.modRevision === read?.modRevision
  const current = isAsRead && read?.expiresInMs === 0 ? null : entry
  const value = addToCount(current?.value, by)
  if (typeof value === "string") return [invalid(describeCountFlaw(key, value)), null]
  const change = { value: String(value) }
  if (current === null || (isAsRead && read?.expiresInMs === undefined && window !== undefined)) {
    return [{ value, endsInMs: window ?? null }, { ...change, ttl: window }]
  }
  const endsInMs = current.expiresInMs ?? read?.expiresInMs ?? current.ttl ?? window ?? null
  // The first release does not know `keepLease`.
  return [{ value, endsInMs }, endsInMs === null && current.leaseId === null ? change : { ...change, keepLease: true }]
}

const findTimeLeft = ({ deadline }: CounterWrite): Effect.Effect<number> =>
  Effect.map(now, (at) => Math.max(1, Math.floor(deadline - at)))

const incrementByModify = Effect.fnUntraced(function*(kv: CounterStore, write: CounterWrite) {
  const read = yield* kv.get(write.key, { timeout: yield* findTimeLeft(write) }).pipe(
    Effect.catchTag("KeyNotFound", () => Effect.succeed(null))
  )
  const timeout = yield* findTimeLeft(write)
  const { result, revision } = yield* kv.modify(write.key, (entry) => decideChange(write, read, entry), { timeout })
  return result instanceof InvalidRequest ? yield* result : { ...result, revision }
})

export const writeIncrement = (
  kv: CounterStore,
  write: CounterWrite
): Effect.Effect<IncrementResult, IncrementError> => {
  const { idempotencyKey, increment, key } = write
  const txn = { then: [{ set: { key, value: "", increment } }] } as const
  return Effect.matchEffect(
    Effect.flatMap(findTimeLeft(write), (timeout) => kv.txn(txn, { timeout, idempotencyKey })),
    {
      onSuccess: ({ responses: [{ endsInMs, value }], revision }) => Effect.succeed({ value, endsInMs, revision }),
      // Neither way names a lease or a revision, so their errors do not occur.
      onFailure: (error) =>
        (error._tag !== "InvalidRequest" || !isUnsupported(error)
          ? Effect.fail(error)
          : idempotencyKey === undefined
          ? incrementByModify(kv, write)
          : Effect.fail(
            invalid("an increment with an idempotency key needs every member to be upgraded; nothing was changed")
          )) as Effect.Effect<IncrementResult, IncrementError>
    }
  )
}
