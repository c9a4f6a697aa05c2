/** Compares the options of a shared directory's user with those of its running node, however each has spelled them. */
import { millisOf, SettingText } from "@distkv/core/internal"
import { Predicate } from "effect"
import { findValue, listPaths, setPath } from "../options/SettingRow.ts"
import { settingTable } from "../options/SettingTable.ts"
import { nameHolder } from "./Attaching.ts"
import { decodeTerms, encodeTerms, type NodeTerms } from "./Terms.ts"

/** The same for two spellings of one value. Leaving a switch out is the same as turning it off. */
const normalize = (value: unknown): string | undefined => {
  if (value === undefined || value === false) return undefined
  if (Array.isArray(value)) return JSON.stringify(value.map(String).toSorted())
  const ms = typeof value === "string" ? millisOf(value as never) : Number.NaN
  return Number.isNaN(ms) ? encodeTerms(value as NodeTerms) : String(ms)
}

/** Moves each setting that has two paths to the one at the top, and turns sizes such as "100MiB" into numbers. */
const unifySpellings = (terms: NodeTerms): NodeTerms =>
  settingTable.reduce((unified, row) => {
    const [given, paths] = [findValue(unified, row), listPaths(row)]
    const isSize = typeof given === "string" && row.text.metavar === SettingText.bytes.metavar
    const value = isSize ? row.text.parse(given) ?? given : given
    return setPath(setPath(unified, paths[0]!, undefined), paths.at(-1)!, value)
  }, terms)

const spellOut = ({ backup, http, redis, ...rest }: NodeTerms): object => ({
  ...rest,
  backup: typeof backup === "string" ? { url: backup } : backup,
  redis: redis && { host: "127.0.0.1", port: 6379, ...(redis !== true && redis) },
  http: http === true
    ? { host: "127.0.0.1", port: 11_000 }
    : http && { host: http.host ?? "127.0.0.1", port: http.port }
})

const toComparable = (terms: NodeTerms): object => spellOut(unifySpellings(decodeTerms(encodeTerms(terms))))

interface Difference {
  readonly name: string
  readonly running: unknown
}

const findDifference = (given: object, running: object, prefix: string): Difference | undefined => {
  for (const [key, own] of Object.entries(given) as Array<[string, unknown]>) {
    const [name, other] = [prefix + key, Reflect.get(running, key) as unknown]
    if (own === undefined) continue
    const found = Predicate.isObject(own) && (Predicate.isObject(other) || (name !== "http" && name !== "redis"))
      ? findDifference(own, Predicate.isObject(other) ? other : {}, `${name}.`)
      : normalize(own) === normalize(other)
      ? undefined
      : { name, running: other }
    if (found !== undefined) return found
  }
  return undefined
}

/** Describes the first option that is given, and differs from the running node's. It shows no secret. */
export const findContradiction = (given: NodeTerms, running: NodeTerms): string | undefined => {
  // A job that uses a running node is no member itself, so that node may vote.
  const { voter, ...others }: NodeTerms = toComparable(given)
  const found = findDifference({ ...others, voter: voter || undefined }, { voter: true, ...toComparable(running) }, "")
  if (found === undefined) return undefined
  const { name, running: value } = found
  const has = value === undefined
    ? `without the option ${name}`
    : /secret/i.test(name)
    ? "with another secret"
    : name === "redis.password"
    ? "with another redis.password"
    : `with ${name}: ${JSON.stringify(value, (key, part: unknown) => key === "password" ? undefined : part)}`
  return `runs ${has}`
}

/** The message for such an option, without a remedy. */
export const describeContradiction = (directory: string, given: NodeTerms, running: NodeTerms): string | undefined => {
  const found = findContradiction(given, running)
  return found &&
    `the options contradict those of the node in ${directory}, which ${
      nameHolder(directory) ?? "another user"
    } ${found}`
}
