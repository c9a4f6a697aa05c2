/** Finds locks and elections in entries, by the convention of `recipes/Contenders.ts` in the core. */
import type { Entry, Listed } from "./Wire.ts"

export interface Queue {
  /** `lock/<name>/` or `election/<name>/`. */
  readonly prefix: string
  readonly name: string
  readonly holders: ReadonlyArray<Entry>
  readonly waiting: ReadonlyArray<Entry>
}

const prefixOf = ({ key, lease }: Entry): string | null => {
  const [, prefix = null, id = ""] = /^(\w+\/.+\/)([0-9a-f]{1,16})$/is.exec(key) ?? []
  return String(Number.parseInt(id, 16)) === lease ? prefix : null
}

const permitsOf = ({ key, value }: Entry): number =>
  key.startsWith("lock/") ? Number(/^\{"permits":([1-9]\d{0,15})\}$/.exec(atob(value))?.[1] ?? 1) : 1

/** A queue that may continue on the next page is left out, since its holder could be there. */
export const queuesOf = ({ entries, more }: Pick<Listed, "entries" | "more">): ReadonlyArray<Queue> =>
  [...Map.groupBy(entries, prefixOf)].flatMap(([prefix, queue]) => {
    if (prefix === null || (more && entries.at(-1)?.key.startsWith(prefix))) return []
    queue.sort((a, b) => Number(a.createRevision) - Number(b.createRevision))
    let permits = Infinity
    const holders = queue.filter((entry, place) => place < (permits = Math.min(permits, permitsOf(entry))))
    return { prefix, name: prefix.slice(prefix.indexOf("/") + 1, -1), holders, waiting: queue.slice(holders.length) }
  })
