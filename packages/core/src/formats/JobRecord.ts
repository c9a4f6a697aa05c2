/**
 * The keys and values of jobs. These are the entries of a queue, below its base `<prefix><name>`:
 *
 *     /claim/<id>                    the worker's host, pid and start, on the lease of its process
 *     /element/<id>                  the job with its payload; once it is settled, `<outcome>/<at>`
 *     /hung/<id>/<revision>          like a claim, for a handler that goes on after its timeout
 *     /paused                        exists while no job may be claimed
 *     /ready/<due>/<turn>/<id>       the job's `Progress`; exists until the job is settled
 *     /settled/<outcome>/<at>/<id>   a failed job with its `failure`, or a completed id of a `PersistedQueue`
 *     /settled/kept/<id>             a completed job with its result, with the ttl `keepCompleted`
 *     /settled/keptAt/<at>/<id>      empty, with the same ttl; it orders those by time
 *
 * A job can be claimed if it is due and has no claim. Each claim rewrites the `ready` entry. `due` has 16 digits: the
 * priority (0 for the default), and the time. `turn` orders the jobs that a process adds within one millisecond.
 *
 * The store reads and writes `ready` entries when it applies a claim. So the functions for them must accept any bytes,
 * and their results can change only with a new feature level.
 */
import { Result } from "effect"

/** The key `paused`, and the prefixes of a queue's other entries. */
export interface QueueKeys {
  readonly base: string
  readonly claim: string
  readonly element: string
  readonly hung: string
  readonly paused: string
  readonly ready: string
  readonly settled: string
  readonly kept: string
  readonly keptAt: string
}

export const makeQueueKeys = (base: string): QueueKeys => ({
  base,
  claim: `${base}/claim/`,
  element: `${base}/element/`,
  hung: `${base}/hung/`,
  paused: `${base}/paused`,
  ready: `${base}/ready/`,
  settled: `${base}/settled/`,
  kept: `${base}/settled/kept/`,
  keptAt: `${base}/settled/keptAt/`
})

/** The last segment of a key: the job's id, escaped or hashed. */
export const idIn = (key: string): string => key.slice(key.lastIndexOf("/") + 1)

const decoder = new TextDecoder()

export const textOf = (value: Uint8Array): string => decoder.decode(value)

/** A time in milliseconds as 16 digits, which sort like the times. It is rounded up, and clamped to what fits. */
export const sortable = (millis: number): string =>
  String(Math.min(Math.max(Math.ceil(millis), 0), Number.MAX_SAFE_INTEGER)).padStart(16, "0")

/** The priorities, in the order in which due jobs are claimed. */
export const priorities: ReadonlyArray<number> = [1, 2, 3, 4, 5]
export const defaultPriority = 3

/** Times from here on mean "never". Priorities are stored as such times. */
const endOfTime = 1e15

/** The position of a job among the `ready` entries. */
export interface Place {
  readonly priority: number
  /** When the job is due, in milliseconds since 1970. */
  readonly visibleAt: number
  readonly turn: number
}

const findOffset = (priority: number): number => priority === defaultPriority ? 0 : priority * endOfTime

export const placeOf = ({ priority, turn, visibleAt }: Place): string =>
  `${sortable(visibleAt < endOfTime ? findOffset(priority) + Math.max(0, visibleAt) : Infinity)}/${sortable(turn)}`

/** Null for a text that `placeOf` does not write. */
export const parsePlace = (text: string): Place | null => {
  if (!/^\d{16}\/\d{16}$/.test(text)) return null
  const priority = priorities.includes(Number(text[0])) ? Number(text[0]) : defaultPriority
  const place = { priority, visibleAt: Number(text.slice(0, 16)) - findOffset(priority), turn: Number(text.slice(17)) }
  return placeOf(place) === text ? place : null
}

const dueBounds = new Map(priorities.map((priority) => [priority, {
  from: sortable(findOffset(priority)),
  to: sortable(findOffset(priority) + endOfTime)
}]))

/** The `ready` keys of one of the `priorities`. */
export const findPriorityRange = (
  { ready }: QueueKeys,
  priority: number
): { readonly from: string; readonly to: string } => {
  const { from, to } = dueBounds.get(priority)!
  return { from: ready + from, to: ready + to }
}

/** The same with a `border`, before which lie the keys that are due at `now`. */
export const findReadyRange = (
  queue: QueueKeys,
  priority: number,
  now: number
): { readonly from: string; readonly border: string; readonly to: string } => ({
  ...findPriorityRange(queue, priority),
  border: queue.ready + sortable(findOffset(priority) + Math.min(now + 1, endOfTime))
})

/** The value of a `ready` entry. `formats/JobState.ts` has the rules by which it changes. */
export interface Progress {
  /** The attempts that were used, including a running one. */
  readonly attempts: number
  /** The size of the `element` entry. */
  readonly bytes: number
  /** The cause of the last attempt that failed. */
  readonly cause?: string | undefined
  /** Set by a claim, and cleared by its end. Without a `claim` entry, the job was lost with its process. */
  readonly claimed?: boolean | undefined
  /** The job was lost once, which is not held against it. */
  readonly lostOnce?: boolean | undefined
  /** The further losses in a row. They make it a suspect. */
  readonly losses?: number | undefined
  /** The lost runs that do not count among `attempts`. */
  readonly excused?: number | undefined
  /** With `claimed`: it went to the only taker of a `PersistedQueue` store, so no neighbour can be at fault. */
  readonly sole?: boolean | undefined
}

export interface Ready extends Place, Progress {
  /** A segment of keys. */
  readonly id: string
}

export const readyKey = (queue: QueueKeys, ready: Place & Pick<Ready, "id">): string =>
  `${queue.ready}${placeOf(ready)}/${ready.id}`

export const readyValue = ({ attempts, bytes, cause, claimed, excused, losses, lostOnce, sole }: Progress): string =>
  JSON.stringify({ attempts, bytes, cause, claimed, excused, losses, lostOnce, sole })

/** A claim takes no further job once its payloads have this size, well below the limit for a response. */
export const maxClaimedBytes: number = 4 * 1024 * 1024

/** No worker writes a longer `Progress`. */
const maxProgressBytes = 4096
const damagedProgress: Progress = { attempts: 0, bytes: 1024 * 1024 }

const readCount = (field: unknown): number | undefined =>
  typeof field === "number" && Number.isSafeInteger(field) && field >= 0 ? field : undefined

/** If the value is damaged, the job starts over. */
export const readProgress = (value: Uint8Array): Progress => {
  const parse = (): Partial<Record<keyof Progress, unknown>> | null => JSON.parse(textOf(value))
  const fields = value.length > maxProgressBytes ? null : Result.getOrNull(Result.try(parse))
  const [attempts, bytes] = [readCount(fields?.attempts), readCount(fields?.bytes)]
  return fields === null || attempts === undefined || bytes === undefined ? damagedProgress : {
    attempts,
    bytes,
    cause: typeof fields.cause === "string" ? fields.cause : undefined,
    claimed: fields.claimed === true || undefined,
    lostOnce: fields.lostOnce === true || undefined,
    losses: readCount(fields.losses),
    excused: readCount(fields.excused),
    sole: fields.sole === true || undefined
  }
}

/** The place in a `ready` key. Null for a key of another form. */
export const findPlace = ({ ready }: QueueKeys, key: string): Place | null =>
  parsePlace(key.slice(ready.length, key.lastIndexOf("/")))

/** Null for a key of another form. */
export const readyOf = (
  queue: QueueKeys,
  entry: { readonly key: string; readonly value: Uint8Array }
): Ready | null => {
  const place = findPlace(queue, entry.key)
  return place && { id: idIn(entry.key), ...place, ...readProgress(entry.value) }
}
