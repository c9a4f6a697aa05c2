import { databaseCount } from "../keyspace/Effect.ts"
import { matchesGlob } from "../protocol/Glob.ts"
import { fail, map, ok } from "../protocol/Reply.ts"
import { type Definitions, type Handler, keyless } from "../state/Command.ts"
import type { ServerState } from "../state/ServerState.ts"
import { Options } from "./arguments/Options.ts"
import { describeCommand, listFamilies } from "./CommandInfo.ts"
import { info } from "./Info.ts"

const listSettings = ({ budget, memory, options, timeLimit }: ServerState): Record<string, string> => ({
  "appendfsync": "always",
  "appendonly": "yes",
  "cluster-enabled": "no",
  "databases": String(databaseCount),
  "lua-time-limit": String(timeLimit.ms),
  "maxmemory": String(memory.limit.maxMemory),
  "maxmemory-policy": options.policy,
  "notify-keyspace-events": "",
  "proto-max-bulk-len": String(budget.request.argumentBytes),
  "save": "",
  "timeout": "0"
})

/** These only tune how Redis lays values out in memory. */
const encodingSetting = /^((hash|list|set|zset)-max-(ziplist|listpack|intset)-|stream-node-max-|list-compress-depth$)/

const getSettings: Handler = ({ server }, patterns) => {
  const isWanted = (name: string): boolean =>
    patterns.some((pattern) => matchesGlob(pattern.toLowerCase(), name, server.timeLimit))
  return map(Object.entries(listSettings(server)).filter(([name]) => isWanted(name)).flat())
}

/** Accepts only what changes nothing. */
const setSettings: Handler = ({ server }, args) => {
  const settings = listSettings(server)
  for (const options = new Options(args, 0); options.remaining > 0;) {
    const [name, value] = [options.next().toLowerCase(), options.next()]
    if (encodingSetting.test(name) || settings[name] === value) continue
    const reason = name === "notify-keyspace-events"
      ? "distkv does not support keyspace notifications"
      : "distkv takes its settings when it starts"
    fail(`CONFIG SET failed (possibly related to argument '${name}') - ${reason}`)
  }
  return ok
}

const describeCommands: Handler = ({ server: { table: { commands } } }, names) => {
  if (names.length > 10 * commands.length) fail("too many command names")
  return (names.length > 0 ? names : listFamilies(commands)).map((name) =>
    describeCommand(commands, name.toLowerCase())
  )
}

export const serverCommands: Definitions = {
  COMMAND: keyless(-1, describeCommands),
  "COMMAND COUNT": keyless(2, ({ server }) => listFamilies(server.table.commands).length),
  // At this error, redis-cli uses the help that is built into it.
  "COMMAND DOCS": keyless(-2, () => fail("distkv has no help texts for commands: see Redis' documentation")),
  "COMMAND INFO": keyless(-2, describeCommands),
  "COMMAND LIST": keyless(-2, ({ server }, args) => {
    if (args.length > 0) fail("distkv does not support FILTERBY")
    return server.table.commands.map(({ name }) => name)
  }),
  "CONFIG GET": keyless(-3, getSettings, "noScript"),
  "CONFIG SET": keyless(-4, setSettings, "noScript"),
  INFO: keyless(-1, info),
  ROLE: keyless(1, () => ["master", 0, []], "noScript"),
  TIME: keyless(1, ({ now }) => [String(Math.floor(now / 1000)), String(now % 1000 * 1000)])
}
