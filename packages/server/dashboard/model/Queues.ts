/** Finds locks and elections in entries, by the convention of the core: `recipes/Contenders.ts`, `Holder.ts`. */
import type { Entry, Listed } from "./Wire.ts"

/** The process behind an entry of a lock. `requestedAt` is in milliseconds, by its clock. */
export interface Holder {
  readonly host: string | null
  readonly pid: number | null
  readonly requestedAt: number
}

export interface Contender extends Entry {
  /** Null if unknown. */
  readonly holder: Holder | null
}

export interface Queue {
  /** `lock/<name>/` or `election/<name>/`. */
  readonly prefix: string
  readonly name: string
  readonly holders: ReadonlyArray<Contender>
  readonly waiting: ReadonlyArray<Contender>
}

const prefixOf = ({ key, lease }: Entry): string | null => {
  const [, prefix = null, id = ""] = /^(\w+\/.+\/)([0-9a-f]{1,16})$/is.exec(key) ?? []
  return String(Number.parseInt(id, 16)) === lease ? prefix : null
}

const permitsOf = ({ key, value }: Entry): number =>
  key.startsWith("lock/") ? Number(/^\{"permits":([1-9]\d{0,15})\}$/.exec(atob(value))?.[1] ?? 1) : 1

/** Anyone with the right to write can have stored the value. */
const readHolder = (value: string): Holder | null => {
  try {
    const text = new TextDecoder().decode(Uint8Array.from(atob(value), (byte) => byte.charCodeAt(0)))
    const { host, pid, requestedAt } = JSON.parse(text) as Record<string, unknown>
    const at = typeof requestedAt === "string" ? Date.parse(requestedAt) : Number.NaN
    return Number.isNaN(at) ? null : {
      host: typeof host === "string" ? host.slice(0, 253) : null,
      pid: typeof pid === "number" ? pid : null,
      requestedAt: at
    }
  } catch {
    return null
  }
}

/** The description of a semaphore's contender is an entry of its own, written at the same revision. */
const addHolders = (entries: ReadonlyArray<Entry>): ReadonlyArray<Contender> => {
  const byKey = new Map(entries.map((entry) => [entry.key, entry]))
  return entries.map((entry) => {
    const beside = byKey.get(`${entry.key}.who`)
    const { value } = beside?.modRevision === entry.createRevision ? beside : entry
    return { ...entry, holder: entry.key.startsWith("lock/") ? readHolder(value) : null }
  })
}

/** A queue that may continue on the next page is left out, since its holder could be there. */
export const queuesOf = ({ entries, more }: Pick<Listed, "entries" | "more">): ReadonlyArray<Queue> =>
  [...Map.groupBy(addHolders(entries), prefixOf)].flatMap(([prefix, queue]) => {
    if (prefix === null || (more && entries.at(-1)?.key.startsWith(prefix))) return []
    queue.sort((a, b) => Number(a.createRevision) - Number(b.createRevision))
    let permits = Infinity
    const holders = queue.filter((entry, place) => place < (permits = Math.min(permits, permitsOf(entry))))
    return { prefix, name: prefix.slice(prefix.indexOf("/") + 1, -1), holders, waiting: queue.slice(holders.length) }
  })
