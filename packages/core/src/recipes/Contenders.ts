/**
 * The convention of locks and elections: a contender is the entry `<prefix><lease id in hex>`, attached to that lease.
 * Contenders are served in the order of their `createRevision`.
 *
 * Invariant: a contender that holds keeps holding until its entry is gone, because none can get ahead of it.
 */
import type { Contender } from "../DistKvRecipes.ts"
import { compareKeys, type Entry } from "../domain/Entry.ts"

export interface Queued extends Contender {
  readonly value: Uint8Array
}

export const keyFor = (prefix: string, lease: number): string => prefix + lease.toString(16)

/** Null for other entries below the prefix, such as the contenders for a longer name. */
export const toContender = (prefix: string, { createRevision, key, leaseId, value }: Entry): Queued | null => {
  const id = key.slice(prefix.length)
  // The npm package etcd3 has its elections under the same prefix as ours, with ids in decimal.
  const competes = /^[0-9a-f]{1,16}$/i.test(id) && (Number.parseInt(id, 16) === leaseId || id === `${leaseId}`)
  return competes && leaseId !== null ? { key, lease: leaseId, token: createRevision, value } : null
}

/** Another client can create several contenders in one txn. Their keys then decide. */
export const inTurn = (a: Contender, b: Contender): number => a.token - b.token || compareKeys(a.key, b.key)

export const toQueue = (prefix: string, entries: ReadonlyArray<Entry>): ReadonlyArray<Queued> =>
  entries.flatMap((entry) => toContender(prefix, entry) ?? []).sort(inTurn)

/** The value of a semaphore's entry. */
export const permitsText = (permits: number): string => `{"permits":${permits}}`

const decoder = new TextDecoder()

/** Any other value stands for an exclusive lock. */
export const readPermits = ({ value }: Queued): number =>
  Number(/^\{"permits":([1-9][0-9]{0,15})\}$/.exec(decoder.decode(value))?.[1] ?? 1)

/** The number of contenders at the head of a lock's queue that hold it: as many as each of them permits. */
export const holderCount = (queue: Iterable<Queued>): number => {
  let limit = Infinity
  let count = 0
  for (const contender of queue) {
    limit = Math.min(limit, readPermits(contender))
    if (count >= limit) break
    count++
  }
  return count
}

/** The position in the queue, or -1. An entry that was deleted and created again is another contender. */
export const findPosition = (queue: ReadonlyArray<Queued>, { key, token }: Contender): number =>
  queue.findIndex((other) => other.token === token && other.key === key)
