/** What must hold after an overload. Each check returns its violations. */
import { describeError, readMemory, until } from "@distkv/harness"
import { ask, type Deployment } from "./Deployment.ts"
import { type Load, prefixes } from "./Loads.ts"

type Violations = ReadonlyArray<string>

export const checkNodes = ({ pids }: Deployment): Violations =>
  pids.flatMap((pid, i) => Number.isNaN(readMemory(pid).anonymous) ? `node ${i + 1} died` : [])

/** Each key must have been written as often as was acknowledged, and beyond that only with an unknown outcome. */
export const checkWrites = async ({ callers, kv }: Deployment, { countWrites }: Load): Promise<Violations> => {
  if (kv === null || countWrites === undefined) return []
  const [writes, surplus] = [await ask(callers, "listWrites"), new Map(await countWrites(kv))]
  const subtract = (keys: ReadonlyArray<string>): ReadonlyArray<[string, number]> => {
    for (const key of keys) surplus.set(key, (surplus.get(key) ?? 0) - 1)
    return [...surplus]
  }
  const lost = subtract(writes.flatMap(({ applied }) => applied)).find(([, count]) => count < 0)
  const refused = subtract(writes.flatMap(({ unknown }) => unknown)).find(([, count]) => count > 0)
  return [
    ...lost ? [`${-lost[1]} acknowledged writes of ${lost[0]} are missing`] : [],
    ...refused ? [`${refused[1]} refused writes of ${refused[0]} had an effect`] : []
  ]
}

/** Tickets are removed in the background. The wait is shorter than their time to live, whose end would hide them. */
export const checkTickets = async ({ kv }: Deployment): Promise<Violations> => {
  if (kv === null) return []
  const isEmpty = async (): Promise<true | undefined> =>
    (await kv.list({ prefix: `lock/${prefixes.written}`, limit: 1 })).entries.length === 0 || undefined
  return await until("no ticket of a lock is left", 15_000, isEmpty, 200).then(
    () => [],
    (error) => [describeError(error)]
  )
}
