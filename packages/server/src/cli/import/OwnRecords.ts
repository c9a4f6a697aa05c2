/**
 * Recognizes the records that distkv's own features keep among the keys. They are valid only together, so only a backup
 * moves them. Only indexes have a reserved prefix. Any other record is told by the form of its key, and by its value if
 * a user's key could have that form. Records on a lease need no rule, since an import leaves out all of those.
 */
import { indexRoot, splitReadyKey } from "@distkv/core/internal"
import { findQueuePrefix, isStamp, readSchedule } from "@distkv/jobs/internal"
import { isJournalKey } from "@distkv/redis/internal"
import { Option } from "effect"

export interface OwnRecord {
  readonly kind: "indexes" | "tickets" | "redis" | "jobs" | "workflows"
  readonly prefix: string
}

const decoder = new TextDecoder()

const ticket = /^(\.distkv\/turns\/).*#turn-[\da-f]{12}$/s

/** The first group of a key is the prefix of its queue. `formats/JobRecord.ts` lists these records. */
const queueRules: ReadonlyArray<readonly [key: RegExp, value?: (text: string) => boolean]> = [
  [/^(.*\/)element\/[^/]*$/s, (text) => isStamp(text) || /^\{"(place|id)":".*"isCustomId":(true|false)/s.test(text)],
  [/^(.*\/)settled\/(?:completed|failed|keptAt)\/\d{16}\/[^/]*$/s],
  [/^(.*\/)settled\/kept\/[^/]*$/s, (text) => /"dueAt":\d+,"completedAt":\d+/.test(text)]
]

const activity = /^((?:(?:.*\/)?queue-|.*%%)activity\/)\d{16}\/\d+-\d+\//s
const lastSuccess = /^(.*\/)succeeded$/s
const instant = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/

/** Only the keys with a hash are unmistakable, and each request has one. `cluster/Layout.ts` lists these records. */
const workflowIndex = /^(.*?)(?:address|done|run)\/%%[\w-]{43}\//s
const workflowRecord = /^(?:(?:address|done|message|primary|retention|run|todo)\/|last-machine$|todo\.mark$)/

/** Limits the memory for a store with very many queues. A queue's records are next to each other in an export. */
const maxRemembered = 10_000

const remember = (prefixes: Set<string>, prefix: string): void => {
  if (prefixes.size >= maxRemembered && !prefixes.has(prefix)) prefixes.clear()
  prefixes.add(prefix)
}

const findQueue = (key: string, value: Uint8Array): string | undefined => {
  const base = splitReadyKey(key)?.base
  if (base !== undefined) return `${base}/`
  for (const [pattern, fits] of queueRules) {
    const prefix = pattern.exec(key)?.[1]
    if (prefix !== undefined && (fits?.(decoder.decode(value)) ?? true)) return prefix
  }
  return undefined
}

const findSchedules = (key: string, value: Uint8Array): string | undefined => {
  const record = lastSuccess.exec(key)?.[1]?.slice(0, -1)
  const schedule = record !== undefined && findQueuePrefix(record) !== undefined && instant.test(decoder.decode(value))
    ? record
    : findQueuePrefix(key) !== undefined && Option.isSome(readSchedule(value))
    ? key
    : undefined
  return schedule?.slice(0, schedule.lastIndexOf("/") + 1)
}

/** `redis/image` could be a user's setting. */
const isOfJournal = (key: string, value: Uint8Array): boolean =>
  isJournalKey(key) && (/\d$/.test(key) || /^\{.*"version":\d/s.test(decoder.decode(value)))

/** Some records are told only by others with their prefix, which come before them in the order of keys. */
export class OwnRecords {
  readonly #queues = new Set<string>()
  readonly #workflows = new Set<string>()

  /** Undefined for a user's key. */
  find(key: string, value: Uint8Array): OwnRecord | undefined {
    if (key.startsWith(indexRoot)) return { kind: "indexes", prefix: indexRoot }
    const tickets = ticket.exec(key)?.[1]
    if (tickets !== undefined) return { kind: "tickets", prefix: tickets }
    if (isOfJournal(key, value)) return { kind: "redis", prefix: "redis/" }
    const queue = findQueue(key, value)
    if (queue !== undefined) remember(this.#queues, queue)
    const jobs = queue ?? this.#findPaused(key, value) ?? findSchedules(key, value) ?? activity.exec(key)?.[1]
    if (jobs !== undefined) return { kind: "jobs", prefix: jobs }
    const workflows = this.#findWorkflows(key)
    return workflows === undefined ? undefined : { kind: "workflows", prefix: workflows }
  }

  /** An empty queue has no other record, so it is known only by the usual prefix. */
  #findPaused(key: string, value: Uint8Array): string | undefined {
    if (value.length > 0 || !key.endsWith("/paused")) return undefined
    const prefix = key.slice(0, -"paused".length)
    return this.#queues.has(prefix) || /(^|\/)queue\/[^/]+\/$/.test(prefix) ? prefix : undefined
  }

  #findWorkflows(key: string): string | undefined {
    const found = workflowIndex.exec(key)?.[1]
    if (found !== undefined) remember(this.#workflows, found)
    for (const prefix of this.#workflows) {
      if (key.startsWith(prefix) && workflowRecord.test(key.slice(prefix.length))) return prefix
    }
    return undefined
  }
}
