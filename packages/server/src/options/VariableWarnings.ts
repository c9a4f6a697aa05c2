/** The warnings about `DISTKV_*` variables that have no effect on a node. None of them shows a value. */
import { environmentName, SettingText } from "@distkv/core/internal"
import { Effect } from "effect"
import { findNearestName } from "./NearestName.ts"
import { findPlaceholder } from "./Placeholders.ts"
import type { SettingRow, Way } from "./SettingRow.ts"
import { rowsByVariable } from "./SettingTable.ts"
import type { Variables } from "./Variables.ts"

/** They are no settings of a node, but belong in its environment. */
const otherVariables: ReadonlySet<string> = new Set(
  [
    // The commands that call a node read these.
    "endpoint token tokenFile caFile certFile keyFile sshKey sshKnownHosts sshHostKey timeout consistency json",
    // distkv sets these for its child processes.
    "lockKey lockToken registered registeredNode verifyInside",
    // distkv's tests read these.
    "sources tests testReport seeds firstSeed show chromium hostileFrames porcupineKv release"
  ].flatMap((names) => names.split(" ").map((name) => environmentName(name)))
)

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

const judge = (name: string, variables: Variables, findReason: FindReason): string | undefined => {
  const [row, value] = [rowsByVariable.get(name), variables[name]]
  if (value === undefined || !name.startsWith("DISTKV_")) return undefined
  if (row === undefined) {
    if (otherVariables.has(name) || isServiceLink(name, value)) return undefined
    const nearest = findNearestName(name, rowsByVariable.keys())
    return `${name} is ignored, because a node has no such setting. The nearest name is ${nearest}`
  }
  if (value === "") {
    const isReplaced = Boolean(variables[`${name}_FILE`] || variables[name.replace(/_FILE$/, "")])
    return row.isCritical === true && !isReplaced
      ? `${name} is empty, so it counts as unset. Give it a value, or remove it`
      : undefined
  }
  const reason = findReason(row)
  if (reason !== undefined) return isOff(row, value) ? undefined : `${name} is ignored, because ${reason}`
  const placeholder = findPlaceholder(value, row.isSecret === true)
  return placeholder && `${name} is used as it is written, although it looks like ${placeholder}`
}

/**
 * Of each group, only one variable can count. The releases have accepted some combinations, so they are not refused.
 */
const alternatives: ReadonlyArray<ReadonlyArray<string>> = [
  ["DISTKV_SECRET_FILE", "DISTKV_SECRET"],
  ["DISTKV_PEERS", "DISTKV_JOIN", "DISTKV_BOOTSTRAP_IF_NEW", "DISTKV_START"],
  ["DISTKV_BOOTSTRAP", "DISTKV_START"]
]

export const listVariableWarnings = (variables: Variables, findReason: FindReason): ReadonlyArray<string> => {
  const counts = (name: string): boolean => {
    const [row, value = ""] = [rowsByVariable.get(name)!, variables[name]]
    return value !== "" && !isOff(row, value) && findReason(row) === undefined
  }
  return [
    ...Object.keys(variables).toSorted().flatMap((name) => judge(name, variables, findReason) ?? []),
    ...alternatives.map((names) => names.filter(counts)).filter((names) => names.length > 1)
      .map((names) => `only one of ${names.join(" and ")} has an effect. Set only the one that you mean`)
  ]
}

export const logWarnings = (warnings: ReadonlyArray<string>): Effect.Effect<void> =>
  Effect.forEach(warnings, (warning) => Effect.logWarning(warning), { discard: true })
