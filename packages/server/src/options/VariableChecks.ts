/**
 * Finds the `DISTKV_*` variables that have no effect on a node. It refuses those without which data could be split,
 * lost or exposed, and warns of the others, which may be meant for another program. No message shows a value.
 */
import { InvalidRequest } from "@distkv/core"
import { backupSettings, environmentName, SettingText } from "@distkv/core/internal"
import { Effect } from "effect"
import { findNearestName, isClose } from "./NearestName.ts"
import { findPlaceholder } from "./Placeholders.ts"
import type { SettingRow, Way } from "./SettingRow.ts"
import { connectionVariables, rowsByVariable } from "./SettingTable.ts"
import type { Variables } from "./Variables.ts"

export interface Finding {
  readonly message: string
  readonly isRefused: boolean
}

export const toWarning = (message: string): Finding => ({ message, isRefused: false })

/** `distkv run` and `distkv/register` set these for their children, which inherit the variables of the node. */
export const childMarkers = { run: "DISTKV_RUN_PID", register: "DISTKV_REGISTERED" } as const

export const areInherited = (variables: Variables): boolean =>
  Object.values(childMarkers).some((name) => variables[name] !== undefined)

/** They are no settings of a node, but belong in its environment. */
const otherVariables: ReadonlySet<string> = new Set([
  ...connectionVariables,
  ...Object.values(childMarkers),
  ...[
    // Commands refuse this one themselves.
    "consistency",
    // distkv sets these for its child processes.
    "lockKey lockToken registeredNode verifyInside",
    // distkv's tests read these.
    "sources tests testReport seeds firstSeed show chromium hostileFrames porcupineKv release"
  ].flatMap((names) => names.split(" ").map((name) => environmentName(name)))
])

/** True for the settings of peers, secrets, tokens and backups. */
export const isVital = ({ isSecret, path }: SettingRow): boolean =>
  isSecret === true || path in backupSettings ||
  ["peers", "join", "secretFile", "redis.passwordFile", "operatorTokenFile", "backup"].includes(path)

/**
 * True for what Kubernetes sets for a Service whose name begins with `distkv`. `DISTKV_REDIS_PORT=6380` is not that.
 */
const isServiceLink = (name: string, value: string): boolean =>
  /_SERVICE_(HOST|PORT(_\w+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(name) ||
  (name.endsWith("_PORT") && /^(tcp|udp|sctp):\/\//.test(value))

/** Says why a node does not honour the variable of a row; undefined if it does. */
export type FindReason = (row: SettingRow) => string | undefined

/** For a way of starting that reads the variables of its rows. */
export const unlessReadBy = (way: Way): FindReason => ({ ways }) =>
  ways.includes(way) ? undefined : `${way} does not have this setting. These have it: ${ways.join(", ")}`

const isOff = (row: SettingRow, value: string): boolean =>
  row.text === SettingText.toggle && row.text.parse(value) === false

/** True if the program sets this row in code. It may have read a variable of any name for that, and resolved it. */
type IsInCode = (row: SettingRow) => boolean

const judgeUnknown = (name: string, value: string, isInCode: IsInCode): Finding | undefined => {
  if (otherVariables.has(name) || isServiceLink(name, value)) return undefined
  const nearest = findNearestName(name, [...rowsByVariable.keys(), ...connectionVariables])
  const row = rowsByVariable.get(nearest)
  return {
    message: `${name} has no effect, because a node has no such setting. The nearest name is ${nearest}`,
    isRefused: value !== "" && isClose(name, nearest) && row !== undefined && !isInCode(row)
  }
}

const judge = (name: string, variables: Variables, findReason: FindReason, isInCode: IsInCode): Finding | undefined => {
  const [row, value] = [rowsByVariable.get(name), variables[name]]
  if (value === undefined || !name.startsWith("DISTKV_")) return undefined
  if (row === undefined) return judgeUnknown(name, value, isInCode)
  if (value === "") {
    const isReplaced = Boolean(variables[`${name}_FILE`] || variables[name.replace(/_FILE$/, "")])
    return row.isCritical === true && !isReplaced
      ? toWarning(`${name} is empty, so it counts as unset. Give it a value, or remove it`)
      : undefined
  }
  if (isInCode(row) || isOff(row, value)) return undefined
  const reason = findReason(row)
  if (reason !== undefined) return { message: `${name} has no effect, because ${reason}`, isRefused: isVital(row) }
  const placeholder = findPlaceholder(value, row.isSecret === true)
  return placeholder === undefined ? undefined : {
    message: `${name} looks like ${placeholder}, which distkv does not resolve. Give it the value itself`,
    // Others could guess such a secret. A file takes its place.
    isRefused: row.isSecret === true && !variables[`${name}_FILE`]
  }
}

/**
 * Of each group, only one variable can count. The releases have accepted some combinations, so they are not refused.
 */
const alternatives: ReadonlyArray<ReadonlyArray<string>> = [
  ["DISTKV_SECRET_FILE", "DISTKV_SECRET"],
  ["DISTKV_PEERS", "DISTKV_JOIN", "DISTKV_BOOTSTRAP_IF_NEW", "DISTKV_START"],
  ["DISTKV_BOOTSTRAP", "DISTKV_START"]
]

export const judgeVariables = (
  variables: Variables,
  findReason: FindReason,
  isInCode: IsInCode = () => false
): ReadonlyArray<Finding> => {
  const counts = (name: string): boolean => {
    const [row, value = ""] = [rowsByVariable.get(name)!, variables[name]]
    return value !== "" && !isOff(row, value) && findReason(row) === undefined
  }
  const findings = [
    ...Object.keys(variables).toSorted().flatMap((name) => judge(name, variables, findReason, isInCode) ?? []),
    ...alternatives.map((names) => names.filter(counts)).filter((names) => names.length > 1)
      .map((names) => toWarning(`only one of ${names.join(" and ")} has an effect. Set only the one that you mean`))
  ]
  return areInherited(variables) ? findings.map(({ message }) => toWarning(message)) : findings
}

/** Fails with all that are refused, and otherwise gives the warnings. */
export const refuseFindings = (
  findings: ReadonlyArray<Finding>
): Effect.Effect<ReadonlyArray<string>, InvalidRequest> => {
  const refused = findings.filter(({ isRefused }) => isRefused).map(({ message }) => message)
  return refused.length === 0 ? Effect.succeed(findings.map(({ message }) => message)) : Effect.fail(
    new InvalidRequest({ message: `${refused.join(". ")}. Remove a variable that is not meant for this node` })
  )
}

export const logWarnings = (warnings: ReadonlyArray<string>): Effect.Effect<void> =>
  Effect.forEach(warnings, (warning) => Effect.logWarning(warning), { discard: true })

/** Fails with those that are refused, or else logs the others. */
export const reportFindings = (findings: ReadonlyArray<Finding>): Effect.Effect<void, InvalidRequest> =>
  Effect.flatMap(refuseFindings(findings), logWarnings)
