/** Values that carry their deadline, because a `ttl` ends late. */
import type { DistKv } from "../api/DistKv.ts"
import { DistKvError } from "../api/DistKvError.ts"
import type { Entry } from "../api/Keys.ts"
import { toTtl } from "./Checks.ts"

export interface Expiring {
  /** As the library gave it. The store's key may be its hash. */
  readonly key: string
  /** In milliseconds since 1970. */
  readonly deadline: number
  readonly value: unknown
}

export const encodeExpiring = (
  key: string,
  value: unknown,
  lifeMs: number,
  now: number
): { readonly value: string; readonly ttl: number } => {
  const ttl = toTtl(lifeMs)
  return { value: JSON.stringify({ key, deadline: now + ttl, value } satisfies Expiring), ttl }
}

/** Null if there is no entry, or if its time is over. */
export const decodeExpiring = (entry: Entry | null | undefined, now: number): Expiring | null => {
  if (entry == null) return null
  let cause: unknown
  try {
    const found = entry.json() as Expiring
    if (typeof found.deadline === "number") return found.deadline > now ? found : null
  } catch (error) {
    cause = error
  }
  const { key, modRevision: revision } = entry
  const reason = "no adapter has written it: delete it, or give the adapter a prefix of its own"
  const fields = { code: "DecodeFailed", applied: null, prefix: "", key, revision, reason } as const
  throw new DistKvError(`cannot read ${JSON.stringify(key)}, because ${reason}`, fields, { cause })
}

/** Deletes any number of keys, in steps. Returns the revision of the last one. */
export const clearPrefix = async (kv: DistKv, prefix: string): Promise<number> => {
  while (true) {
    const { more, revision } = await kv.deleteRange({ prefix, limit: 1000 })
    if (more !== true) return revision
  }
}
