/**
 * Decides what needs attention, and words the remedy. A finding about a state lasts as long as that state, and one
 * about events until `recentMs` after the last of them. Findings name no single key and no argument.
 */
import type { RedisFinding } from "@distkv/core/internal"
import { MiB } from "../protocol/Limits.ts"
import type { ServerState } from "../state/ServerState.ts"
import { listSlowest } from "./Listings.ts"
import { type MemoryUse, toText } from "./Report.ts"

const recentMs = 300_000
const nearlyFullShare = 0.8
/** A single run of less than `severeMs` does not count: a pause of the machine, or the start of Lua, explains it. */
const slow = { ms: 100, runs: 3, severeMs: 1000 }
const mostNamedCommands = 5

export interface Situation {
  readonly server: ServerState
  /** Redis' time. */
  readonly now: number
  readonly isDiskLow: boolean
  /** Null if the keys have not been counted yet, or have changed much since. */
  readonly use: MemoryUse | null
}

const quote = (name: string): string => `\`${name.replaceAll("`", "\\x60")}\``
const inMiB = (bytes: number): string => `${Number((bytes / MiB).toFixed(1))} MiB`
const inPercent = (share: number): string => `${Math.round(100 * share)} %`

const adviseOnKeys = (use: MemoryUse | null, otherwise: string): string => {
  const largest = use?.prefixes[0]
  const usual = `Delete keys, give them a TTL, or ${otherwise}.`
  if (use === null || largest === undefined) return usual
  const { bytes, keptJobs, keys, prefix } = largest
  const name = prefix === "" ? "Keys without a common prefix" : `The keys of ${quote(`${prefix}*`)}`
  const share = `${name} take ${inPercent(bytes / use.bytes)} of the used memory.`
  return 2 * keptJobs < keys ? `${share} ${usual}` : (
    `${share} BullMQ keeps ${keptJobs.toLocaleString("en")} finished jobs there: set \`removeOnComplete\` and ` +
    "`removeOnFail` for new jobs, and remove the old ones with `queue.clean()`."
  )
}

function* ofSpace({ isDiskLow, server: { memory, options }, use }: Situation): Iterable<RedisFinding> {
  const { maxMemory, shortage, used } = memory
  const raiseLimit = `raise \`redis.maxMemory\`, which is ${inMiB(maxMemory)}`
  if (isDiskLow) {
    yield {
      kind: "diskFull",
      severity: "critical",
      title: "Writes to Redis get OOM, because the disk is nearly full",
      remedy: "Delete keys, or give the voters more disk space or a higher quota."
    }
  }
  if (shortage !== undefined) {
    const isLimit = shortage === "maxMemory"
    yield {
      kind: "memoryFull",
      severity: "critical",
      title: `Writes to Redis get OOM, because ${isLimit ? "its memory is full" : memory.room.reason}`,
      remedy: adviseOnKeys(use, isLimit ? raiseLimit : "give the process more memory")
    }
  } else if (options.policy === "noeviction" && used > nearlyFullShare * maxMemory) {
    // With eviction, full memory is the normal state.
    yield {
      kind: "memoryNearlyFull",
      severity: "warning",
      title: `Redis' memory is ${inPercent(used / maxMemory)} full, and at its limit writes get OOM`,
      remedy: adviseOnKeys(use, raiseLimit)
    }
  }
}

function* ofEvictions(
  { now, server: { activity: { evictedAt }, options: { policy } } }: Situation
): Iterable<RedisFinding> {
  const isRecent = (at: number): boolean => now - at < recentMs
  const rule = policy === "allkeys-lru"
    ? "`allkeys-lru` evicts any key when the memory is full, also sessions and jobs."
    : "`volatile-lru` evicts any key with a TTL when the memory is full, also sessions and the locks of jobs."
  const lost = [...isRecent(evictedAt.sessions) ? ["sessions"] : [], ...isRecent(evictedAt.jobs) ? ["jobs"] : []]
  if (lost.length > 0) {
    yield {
      kind: "dataEvicted",
      severity: "warning",
      title: `Redis has evicted ${lost.join(" and ")}`,
      remedy: `${rule} Give the cache shorter TTLs or a store of its own, or raise \`redis.maxMemory\`.`
    }
  } else if (isRecent(evictedAt.others)) {
    yield {
      kind: "keysEvicted",
      severity: "info",
      title: "Redis evicts keys to stay within its memory",
      remedy: `That is normal for a cache. But ${rule} If it holds those, raise \`redis.maxMemory\`.`
    }
  }
}

function* ofSlowCommands({ now, server: { activity } }: Situation): Iterable<RedisFinding> {
  const recent = activity.slowLog.filter(({ at, ms }) => ms >= slow.ms && now - at < recentMs)
  const worst = listSlowest(recent).find(({ longestMs, runs }) => runs >= slow.runs || longestMs >= slow.severeMs)
  if (worst === undefined) return
  const { client, command, longestMs, script } = worst
  const advice = script !== null
    ? "Let it do less in one call. `SCRIPT LOAD` returns the SHA-1 of a source."
    : command === "KEYS"
    ? "Use `SCAN` instead."
    : "Let it work on fewer elements at a time, or split the key."
  yield {
    kind: "slowCommand",
    severity: "warning",
    title: `A slow ${script === null ? "command" : "script"} delays all clients of Redis`,
    remedy: `${script === null ? quote(command) : `The script ${quote(script)}`} from ${quote(client)} took up to ${
      Math.round(longestMs).toLocaleString("en")
    } ms, and no other command runs meanwhile. ${advice}`
  }
}

function* ofMissingFeatures({ now, server: { activity, notifications } }: Situation): Iterable<RedisFinding> {
  const names = [...activity.unknownAt].filter(([, at]) => now - at < recentMs).map(([name]) => quote(toText(name)))
  if (names.length > 0) {
    const more = names.length > mostNamedCommands ? ` and ${names.length - mostNamedCommands} more` : ""
    yield {
      kind: "unknownCommand",
      severity: "warning",
      title: "A client of Redis sends commands that distkv lacks",
      remedy: `It got an error for ${names.slice(0, mostNamedCommands).join(", ")}${more}. ` +
        "Switch off the feature that needs this, or keep a Redis for that client."
    }
  }
  if (notifications.areMissed) {
    yield {
      kind: "eventsOff",
      severity: "warning",
      title: "A client of Redis waits for keyspace notifications, which are switched off",
      remedy: "Set `redis.notifyKeyspaceEvents`, such as to `Ex` for the events of expired keys."
    }
  }
}

/** The most urgent come first. */
export const listFindings = (situation: Situation): Array<RedisFinding> =>
  [ofSpace, ofEvictions, ofSlowCommands, ofMissingFeatures].flatMap((find) => [...find(situation)])
    .sort((a, b) => Number(a.severity === "info") - Number(b.severity === "info"))

export const isAboutMemory = ({ kind }: RedisFinding): boolean => kind === "memoryFull" || kind === "memoryNearlyFull"
