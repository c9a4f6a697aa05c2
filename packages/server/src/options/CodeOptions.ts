/** Checks options that a program gives in code against the table of settings. */
import { Effect, Predicate } from "effect"
import { findValue, getPath, listPaths, type SettingRow } from "./SettingRow.ts"
import { settingTable } from "./SettingTable.ts"
import { listEnvironment } from "./Variables.ts"
import { listVariableWarnings, logWarnings } from "./VariableWarnings.ts"

const listTopNames = (rows: ReadonlyArray<SettingRow>): ReadonlyArray<string> =>
  rows.flatMap(listPaths).map((path) => path.split(".", 1)[0]!).filter((name) => name !== "process")

/** The names at the top of a node's options. */
export const optionNames: ReadonlySet<string> = new Set([...listTopNames(settingTable), "thread"])

/** Those that only a node with HTTP can use. */
export const httpOptionNames: ReadonlySet<string> = new Set(
  listTopNames(settingTable.filter(({ needs }) => needs !== undefined))
)

/** The other options by which a program can pass on what a variable says. */
const substitutes: Readonly<Record<string, ReadonlyArray<string>>> = {
  "peers": ["settings.start.peers"],
  "join": ["settings.start.join"],
  "expect": ["settings.start.expect"],
  "bootstrap": ["settings.start"],
  "process.bootstrapIfNew": ["bootstrap", "settings.start"],
  "settings.start": ["bootstrap", "join"],
  "settings.advertise": ["transport.advertise"],
  "raft": ["transport.port"],
  "secretFile": ["secret", "transport.secret"],
  "secret": ["secretFile", "transport.secretFile"],
  "redis.passwordFile": ["redis.password"]
}

/** True if the options set what this row's variable would. The program may have read that variable itself. */
export const isGiven = (options: object, row: SettingRow): boolean =>
  findValue(options, row) !== undefined ||
  [row.path.replace("process.", ""), ...substitutes[row.path] ?? []].map((path) => getPath(options, path))
    .some(Predicate.isNotUndefined)

/** Warns of the variables that an operator has set in vain, because `caller` takes its options from code. */
export const warnOfUnreadVariables = (caller: string, options: object): Effect.Effect<void> =>
  Effect.suspend(() => {
    const variables = listEnvironment()
    // `distkv/register` has read them, and has warned.
    if (variables["DISTKV_REGISTERED"] !== undefined) return Effect.void
    const reason = `${caller} reads no variables. Give this setting in its options`
    return logWarnings(listVariableWarnings(variables, (row) => isGiven(options, row) ? undefined : reason))
  })
