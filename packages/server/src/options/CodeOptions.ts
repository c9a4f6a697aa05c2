/** Checks options that a program gives in code against the table of settings. */
import type { InvalidRequest } from "@distkv/core"
import { Effect, Predicate } from "effect"
import { findValue, getPath, listPaths, setPath, type SettingRow } from "./SettingRow.ts"
import { settingTable } from "./SettingTable.ts"
import { areInherited, judgeVariables, reportFindings } from "./VariableChecks.ts"
import { listEnvironment } from "./Variables.ts"

const listTopNames = (rows: ReadonlyArray<SettingRow>): ReadonlyArray<string> =>
  rows.flatMap(listPaths).map((path) => path.split(".", 1)[0]!).filter((name) => name !== "process")

/** The names at the top of a node's options. */
export const optionNames: ReadonlySet<string> = new Set([...listTopNames(settingTable), "thread"])

/** Those that only a node with HTTP can use. */
export const httpOptionNames: ReadonlySet<string> = new Set(
  listTopNames(settingTable.filter(({ needs }) => needs !== undefined))
)

/** The two paths of each setting that a server also takes inside `settings`, `transport` or `storage`. */
const nestedPaths = settingTable.map(listPaths).flatMap(([nested = "", top]) =>
  top === undefined ? [] : { nested, top }
)

/** Why `open`, which takes these settings only at the top, refuses the options; undefined if they have none nested. */
export const describeNestedOption = (options: object): string | undefined => {
  const found = nestedPaths.find(({ nested }) => getPath(options, nested) !== undefined)
  return found && `open has no option "${found.nested}": give it as ${found.top}, at the top of the options`
}

/** The options with each of those settings at the top. */
export const liftNestedOptions = (options: object): object =>
  nestedPaths.reduce((lifted, { nested, top }) => {
    const value = getPath(lifted, nested)
    return value === undefined ? lifted : setPath(setPath(lifted, nested, undefined), top, value)
  }, options)

/** The other options by which a program can pass on what a variable says. */
const substitutes: Readonly<Record<string, ReadonlyArray<string>>> = {
  "peers": ["join", "settings.start.peers", "settings.start.join"],
  "join": ["peers", "settings.start.join", "settings.start.peers"],
  "expect": ["settings.start.expect"],
  "bootstrap": ["settings.start"],
  "process.bootstrapIfNew": ["bootstrap", "settings.start"],
  "settings.start": ["bootstrap", "join"],
  "settings.advertise": ["transport.advertise"],
  "raft": ["transport.port"],
  "secretFile": ["secret", "transport.secret"],
  "secret": ["secretFile", "transport.secretFile"],
  "redis.password": ["redis.passwordFile"],
  "redis.passwordFile": ["redis.password"]
}

/** True if the options set what this row's variable would. The program may have read that variable itself. */
export const isGiven = (options: object, row: SettingRow): boolean =>
  findValue(options, row) !== undefined ||
  [row.path.replace("process.", ""), ...substitutes[row.path] ?? []].map((path) => getPath(options, path))
    .some(Predicate.isNotUndefined)

/** Reports the variables that an operator has set in vain, because `caller` takes its options from code. */
export const checkUnreadVariables = (caller: string, options: object): Effect.Effect<void, InvalidRequest> =>
  Effect.suspend(() => {
    const variables = listEnvironment()
    // Another node has read them, and has checked them.
    if (areInherited(variables)) return Effect.void
    const reason = `${caller} reads no variables. Give this setting in its options`
    return reportFindings(judgeVariables(variables, () => reason, (row) => isGiven(options, row)))
  })
