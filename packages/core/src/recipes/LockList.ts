/** Finds the locks in a range of entries, with their holders and waiters. */
import type { Contender } from "../DistKvRecipes.ts"
import { compareKeys, type Entry } from "../domain/Entry.ts"
import { holderCount, inTurn, type Queued, toContender } from "./Contenders.ts"
import { type HolderInfo, holderSuffix, readHolder } from "./Holder.ts"

export interface DescribedContender extends Contender {
  /** Null if the entry has no description. */
  readonly holder: HolderInfo | null
}

export interface ListedLock {
  readonly name: string
  readonly holders: ReadonlyArray<DescribedContender>
  readonly waiters: ReadonlyArray<DescribedContender>
}

export const locksPrefix = "lock/"

/** The entries must be of one revision. The locks are in the order of their names. */
export const findLocks = (entries: ReadonlyArray<Entry>): ReadonlyArray<ListedLock> => {
  const queues = new Map<string, Array<Queued>>()
  const descriptions = new Map<string, Entry>()
  for (const entry of entries) {
    const end = entry.key.lastIndexOf("/")
    const name = entry.key.slice(locksPrefix.length, end)
    const contender = name === "" ? null : toContender(entry.key.slice(0, end + 1), entry)
    if (contender === null) descriptions.set(entry.key, entry)
    else if (queues.get(name)?.push(contender) === undefined) queues.set(name, [contender])
  }
  const describe = ({ key, lease, token, value }: Queued): DescribedContender => {
    const beside = descriptions.get(key + holderSuffix)
    // A stored description may be left from an earlier entry with this key.
    return { key, lease, token, holder: readHolder(beside?.modRevision === token ? beside.value : value) }
  }
  return [...queues].sort(([a], [b]) => compareKeys(a, b)).map(([name, queue]) => {
    const count = holderCount(queue.sort(inTurn))
    return { name, holders: queue.slice(0, count).map(describe), waiters: queue.slice(count).map(describe) }
  })
}
