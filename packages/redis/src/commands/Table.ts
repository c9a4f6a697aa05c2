/** All commands. The reference page is generated from `groups` and `leftOut`. */
import type { Bytes, Request } from "../protocol/Bytes.ts"
import { fail, status } from "../protocol/Reply.ts"
import { type Command, type Definition, type Definitions, keyless } from "../state/Command.ts"
import { wrongArity } from "./arguments/Parsing.ts"
import { bitCommands } from "./Bits.ts"
import { connectionCommands } from "./Connection.ts"
import { expiryCommands } from "./Expiry.ts"
import { hashCommands } from "./Hashes.ts"
import { hyperLogLogCommands } from "./HyperLogLogs.ts"
import { keyCommands } from "./Keys.ts"
import { listCommands } from "./Lists.ts"
import { pubSubCommands } from "./PubSub.ts"
import { scriptCommands } from "./Scripts.ts"
import { serverCommands } from "./server/Server.ts"
import { setCommands } from "./Sets.ts"
import { sortedSetCommands } from "./SortedSets.ts"
import { streamCommands } from "./streams/Entries.ts"
import { groupCommands } from "./streams/Groups.ts"
import { stringCommands } from "./Strings.ts"
import { transactionCommands } from "./Transactions.ts"

export const groups: Readonly<Record<string, Definitions>> = {
  "keys": keyCommands,
  "expiry": expiryCommands,
  "strings": stringCommands,
  "bits": bitCommands,
  "hashes": hashCommands,
  "lists": listCommands,
  "sets": setCommands,
  "sorted sets": sortedSetCommands,
  "streams": streamCommands,
  "consumer groups": groupCommands,
  "HyperLogLog": hyperLogLogCommands,
  "publish and subscribe": pubSubCommands,
  "transactions": transactionCommands,
  "scripts": scriptCommands,
  "connection": connectionCommands,
  "server": serverCommands
}

/** The other commands of Redis 7.0, by the feature that their error names. */
export const leftOut: Readonly<Record<string, ReadonlyArray<string>>> = {
  "geospatial indexes": [
    "GEOADD",
    "GEODIST",
    "GEOHASH",
    "GEOPOS",
    "GEORADIUS",
    "GEORADIUS_RO",
    "GEORADIUSBYMEMBER",
    "GEORADIUSBYMEMBER_RO",
    "GEOSEARCH",
    "GEOSEARCHSTORE"
  ],
  "functions": ["FCALL", "FCALL_RO", "FUNCTION"],
  "modules": ["MODULE"],
  "ACL users": ["ACL"],
  "cluster mode": ["ASKING", "CLUSTER", "READONLY", "READWRITE"],
  "Redis' replication": ["FAILOVER", "PSYNC", "REPLCONF", "REPLICAOF", "SLAVEOF", "SYNC"],
  "Redis' dumps": ["BGREWRITEAOF", "BGSAVE", "DUMP", "LASTSAVE", "MIGRATE", "RESTORE", "RESTORE-ASKING", "SAVE"],
  "Redis' administration": ["DEBUG", "LOLWUT", "MONITOR", "PFDEBUG", "PFSELFTEST", "SHUTDOWN"]
}

const toCommand = ([title, definition]: [string, Definition]): Command => {
  const { access, arity, event, flags, run } = definition
  const words = title.toLowerCase().split(" ")
  const usesKeys = access === "reads" || access === "writes" || access === "grows"
  const keys = definition.keys ?? (usesKeys ? [words.length, words.length, 1] : [0, 0, 0])
  const isRead = access === "reads" && !flags.includes("scans") && !flags.includes("notQueued")
  const readsByKey = isRead || flags.includes("runsScript")
  return { name: words.join("|"), words: words.length, access, arity, event, flags, keys, readsByKey, run }
}

const definitions = Object.values(groups).flatMap((group) => Object.entries(group))

/** `HELP` of each command that has subcommands lists those that distkv has. */
const listHelps = (): Array<[string, Definition]> => {
  const titles = definitions.map(([title]) => title.split(" ")).filter(({ length }) => length > 1)
  return Array.from(new Set(titles.map(([name]) => name)), (name) => {
    const subcommands = titles.flatMap(([first, second]) => first === name ? second! : [])
    const lines = [`${name} has these subcommands in distkv:`, ...subcommands, "HELP"]
    return [`${name} HELP`, keyless(2, () => lines.map(status))]
  })
}

export const commands: ReadonlyArray<Command> = [...definitions, ...listHelps()].map(toCommand)

/** A command, its subcommands, or both. */
interface Family {
  command: Command | undefined
  readonly subcommands: Map<string, Command>
}

/** It has each name in both usual cases, which saves converting them. */
const families = new Map<string, Family>()
for (const command of commands) {
  const [name = "", subcommand] = command.name.split("|")
  const family: Family = families.get(name) ?? { command: undefined, subcommands: new Map() }
  if (subcommand === undefined) family.command = command
  else family.subcommands.set(subcommand, command)
  families.set(name, family).set(name.toUpperCase(), family)
}

const findFamily = (name: Bytes): Family | undefined => families.get(name) ?? families.get(name.toLowerCase())

export const findCommand = (request: Request): Command | undefined => {
  const family = findFamily(request[0]!)
  if (family === undefined || family.subcommands.size === 0 || request.length === 1) return family?.command
  return family.subcommands.get(request[1]!.toLowerCase())
}

/** The name of an unknown command or subcommand, without arguments, which may be secret. */
export const nameOfUnknown = (request: Request): string =>
  request.slice(0, findFamily(request[0]!) === undefined ? 1 : 2).map((word) => word.slice(0, 32)).join(" ")
    .toUpperCase()

/** Throws the error for a request that `findCommand` does not know. */
export const refuseUnknown = ([fullName = "", ...args]: Request): never => {
  const name = fullName.slice(0, 128)
  if (findFamily(name) !== undefined) {
    const subcommand = args[0] ?? wrongArity(name.toLowerCase())
    fail(`unknown subcommand '${subcommand.slice(0, 128)}'. Try ${name.toUpperCase()} HELP.`)
  }
  // Clients compare this with the text of a Redis without cluster mode, and only then continue.
  if (leftOut["cluster mode"]!.includes(name.toUpperCase())) fail("This instance has cluster support disabled")
  for (const [feature, names] of Object.entries(leftOut)) {
    if (names.includes(name.toUpperCase())) fail(`unknown command '${name}': distkv does not support ${feature}`)
  }
  const quoted = args.reduce(
    (text, arg) => text.length < 128 ? `${text}'${arg.slice(0, 128 - text.length)}' ` : text,
    ""
  )
  return fail(`unknown command '${name}', with args beginning with: ${quoted}`)
}

/** Whether it would do harm to execute a request twice. */
export const mayWrite = (request: Request): boolean => {
  const access = findCommand(request)?.access ?? "none"
  return access !== "none" && access !== "reads"
}

export const waitsToPop = (request: Request): boolean => findCommand(request)?.flags.includes("waitsToPop") === true

/** Whether a request surely only reads, and only keys that it looks up. */
export const isPlainRead = (request: Request): boolean => {
  const command = findCommand(request)
  return command?.readsByKey === true && (command.access === "reads" || command.name.endsWith("_ro"))
}
