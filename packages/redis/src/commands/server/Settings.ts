/** `CONFIG`. Most settings are options of the node, and can only be read here. */
import { databaseCount } from "../../keyspace/Effect.ts"
import { formatEventClasses, parseEventClasses } from "../../keyspace/KeyEvents.ts"
import type { Bytes } from "../../protocol/Bytes.ts"
import { matchesGlob } from "../../protocol/Glob.ts"
import { parseInt64 } from "../../protocol/Numbers.ts"
import { fail, map, ok } from "../../protocol/Reply.ts"
import { Counters } from "../../state/Activity.ts"
import type { Client } from "../../state/Client.ts"
import { type Definitions, type Handler, keyless } from "../../state/Command.ts"
import type { ServerState } from "../../state/ServerState.ts"
import { Options } from "../arguments/Options.ts"

/** An entry of the slow log takes up to 6 KiB. */
const longestSlowLog = 1024

const listSettings = (server: ServerState): Record<string, string> => ({
  "appendfsync": "always",
  "appendonly": "yes",
  "client-query-buffer-limit": String(server.budget.request.bytes),
  "cluster-enabled": "no",
  "databases": String(databaseCount),
  "latency-monitor-threshold": "0",
  "latency-tracking": "no",
  "lua-time-limit": String(server.timeLimit.ms),
  "maxmemory": String(server.memory.maxMemory),
  "maxmemory-policy": server.options.policy,
  "notify-keyspace-events": formatEventClasses(server.notifications.classes),
  "proto-max-bulk-len": String(server.budget.request.argumentBytes),
  "save": "",
  "slowlog-log-slower-than": String(server.activity.slowMicroseconds),
  "slowlog-max-len": String(server.activity.slowLogLength),
  "timeout": "0"
})

/** These only tune how Redis lays values out in memory. */
const encodingSetting =
  /^((hash|list|set|zset)-max-(ziplist|listpack|intset)-|stream-node-max-|(list-compress-depth|hll-sparse-max-bytes)$)/

const getSettings: Handler = ({ server }, patterns) => {
  const isWanted = (name: string): boolean =>
    patterns.some((pattern) => matchesGlob(pattern.toLowerCase(), name, server.timeLimit))
  return map(Object.entries(listSettings(server)).filter(([name]) => isWanted(name)).flat())
}

/** Checks a value, and returns the function that sets it, if it changes anything. */
const prepareSetting = ({ db, server }: Client, name: string, value: Bytes): (() => unknown) | undefined => {
  const { activity, keyspace } = server
  const refuse = (reason: string): never =>
    fail(`CONFIG SET failed (possibly related to argument '${name}') - ${reason}`)
  const toNumber = (min: number, max: number): number => {
    const number = Number(parseInt64(value) ?? refuse("argument couldn't be parsed into an integer"))
    return number >= min && number <= max ? number : refuse(`argument must be between ${min} and ${max} inclusive`)
  }
  if (name === "notify-keyspace-events") {
    const classes = parseEventClasses(value) ??
      refuse("Invalid event class character. Use 'Ag$lshzxeKEtd', since distkv has no classes m and n.")
    if (classes === keyspace.eventClasses) return undefined
    return () => db.change(["setEventClasses", classes])
  }
  if (name === "slowlog-log-slower-than") {
    const microseconds = toNumber(-1, Number.MAX_SAFE_INTEGER)
    return () => activity.slowMicroseconds = microseconds
  }
  if (name === "slowlog-max-len") {
    const length = toNumber(0, longestSlowLog)
    return () => activity.slowLog.splice(activity.slowLogLength = length)
  }
  const changesNothing = encodingSetting.test(name) || listSettings(server)[name] === value
  return changesNothing ? undefined : refuse("distkv takes its settings when it starts")
}

const setSettings: Handler = (client, args) => {
  const changes: Array<(() => unknown) | undefined> = []
  for (const options = new Options(args, 0); options.remaining > 0;) {
    changes.push(prepareSetting(client, options.next().toLowerCase(), options.next()))
  }
  for (const change of changes) change?.()
  return ok
}

const resetCounters: Handler = ({ server: { activity } }) => {
  activity.counters = new Counters()
  activity.peakBytes = 0
  return ok
}

export const settingCommands: Definitions = {
  "CONFIG GET": keyless(-3, getSettings, "noScript"),
  "CONFIG RESETSTAT": keyless(2, resetCounters, "noScript"),
  "CONFIG SET": keyless(-4, setSettings, "noScript")
}
