/** Values that carry their deadline, because a `ttl` ends late. */
import { type CommitOutcome, withCombinedOutcome } from "@distkv/core/internal/commits"
import { DistKvError } from "../api/DistKvError.ts"
import type { Entry } from "../api/Keys.ts"
import { withCacheMark } from "./CacheMark.ts"
import { toTtl } from "./Checks.ts"
import type { AdapterStore } from "./Opening.ts"

export interface Expiring {
  /** As the library gave it. The store's key may be its hash. */
  readonly key: string
  /** In milliseconds since 1970. */
  readonly deadline: number
  readonly value: unknown
}

/** The deadline of a value that stays. Readers need one, and no `Date` is later. */
const never = 8.64e15

const findEnd = (lifeMs: number, now: number): { readonly deadline: number; readonly ttl: number | undefined } =>
  lifeMs === Infinity ? { deadline: never, ttl: undefined } : { deadline: now + toTtl(lifeMs), ttl: toTtl(lifeMs) }

export const encodeExpiring = (
  key: string,
  value: unknown,
  lifeMs: number,
  now: number
): { readonly value: string; readonly ttl: number | undefined } => {
  const { deadline, ttl } = findEnd(lifeMs, now)
  return { value: JSON.stringify({ key, deadline, value } satisfies Expiring), ttl }
}

const maxValueBytes = 1024 * 1024
/** The last field of an entry whose text is not escaped. */
const jsonField = ',"json":'

const isJson = (text: string): boolean => {
  try {
    JSON.parse(text)
    return text.isWellFormed()
  } catch {
    return false
  }
}

/**
 * Encodes a cache entry. JSON that would be too large once it is escaped is embedded as it is. Its deadline is then in
 * `until`, and `deadline` is 0, so that a reader which ignores `until` takes the entry for expired.
 */
export const encodeCached = (
  key: string,
  text: string,
  lifeMs: number,
  now: number
): ReturnType<typeof encodeExpiring> => {
  const { ttl, value } = encodeExpiring(key, text, lifeMs, now)
  const marked = withCacheMark(value)
  if (Buffer.byteLength(marked) <= maxValueBytes || !isJson(text)) return { value: marked, ttl }
  const head = JSON.stringify({ key, deadline: 0, until: findEnd(lifeMs, now).deadline }).slice(0, -1)
  return { value: withCacheMark(`${head}${jsonField}${text}}`), ttl }
}

const parseExpiring = (text: string): Expiring => {
  const found = JSON.parse(text) as Expiring & { readonly until?: number }
  if (found.until === undefined) return found
  return { key: found.key, deadline: found.until, value: text.slice(text.indexOf(jsonField) + jsonField.length, -1) }
}

/** Null if there is no entry, or if its time is over. */
export const decodeExpiring = (entry: Entry | null | undefined, now: number): Expiring | null => {
  if (entry == null) return null
  let cause: unknown
  try {
    const found = parseExpiring(entry.text())
    if (typeof found.deadline === "number") return found.deadline > now ? found : null
  } catch (error) {
    cause = error
  }
  const { key, modRevision: revision } = entry
  const reason = "no adapter has written it: delete it, or give the adapter a prefix of its own"
  const fields = { code: "DecodeFailed", applied: null, prefix: "", key, revision, reason } as const
  throw new DistKvError(`cannot read ${JSON.stringify(key)}, because ${reason}`, fields, { cause })
}

/** The time for which one step is repeated, as in the library's other work of many steps. */
const stepRetryMs = 60_000
const minPauseMs = 100

/** Deletes any number of keys, in steps that wait out `Overloaded`. Returns the revision of the last one. */
export const clearPrefix = async (kv: AdapterStore, prefix: string): Promise<number> => {
  let deadline = performance.now() + stepRetryMs
  let earlier: CommitOutcome = "no"
  while (true) {
    try {
      const { more, revision } = await kv.deleteRange({ prefix, limit: 1000 })
      if (more !== true) return revision
      earlier = "stored"
      deadline = performance.now() + stepRetryMs
    } catch (error) {
      const isOverloaded = error instanceof DistKvError && error.code === "Overloaded"
      const pauseMs = isOverloaded ? Math.max(minPauseMs, error.retryAfterMs) : Infinity
      if (performance.now() + pauseMs >= deadline) throw withCombinedOutcome(error, [earlier])
      // The caller waits, so this timer keeps the process alive.
      await new Promise((resolve) => void setTimeout(resolve, pauseMs))
    }
  }
}
