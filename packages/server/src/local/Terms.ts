/**
 * The options with which a shared node runs, whoever runs it. A user who leaves one out accepts the running node's, and
 * keeps it after a takeover. So the terms are plain data, and do not depend on a working directory.
 */
import { millisOf } from "@distkv/core/internal/contract"
import { Duration, Predicate } from "effect"
import { resolve } from "node:path"

/** The options of `open` or `distkv run`. Only those that have several spellings are named here. */
interface Terms {
  readonly http?: boolean | { readonly host?: string | undefined; readonly port: number } | undefined
  readonly redis?: boolean | object | undefined
}

/** JSON has no infinity. */
const infinity = "\0Infinity"

export const encodeTerms = (terms: Terms): string =>
  JSON.stringify(terms, function(this: Record<string, unknown>, name, value: unknown) {
    const given = this[name]
    const plain = Duration.isDuration(given) ? Duration.toMillis(given) : value
    return plain === Infinity ? infinity : plain
  })

export const decodeTerms = (text: string): Terms =>
  JSON.parse(text, (_, value: unknown) => value === infinity ? Infinity : value) as Terms

/** Makes the paths among the options absolute. Any other value is left for the node's checks to refuse. */
export const anchorPaths = <Options extends object>(options: Options, base: string): Options =>
  Object.fromEntries(
    Object.entries(options).map(([name, value]: [string, unknown]) => {
      if (name === "tls" && Predicate.isObject(value)) return [name, anchorPaths(value, base)]
      // A secret in the place of a file's name must reach the checks that recognize it, and do not print it.
      const isPath = /(File|Dir)$/.test(name) && typeof value === "string" && value !== "" && !/^\s*dkv_/.test(value)
      return [name, isPath && name !== "secretFile" ? resolve(base, value) : value]
    })
  ) as Options

/** The same for two spellings of one value. Leaving a switch out is the same as turning it off. */
const normalize = (value: unknown): string | undefined => {
  if (value === undefined || value === false) return undefined
  if (Array.isArray(value)) return JSON.stringify(value.map(String).toSorted())
  const ms = typeof value === "string" ? millisOf(value as never) : Number.NaN
  return Number.isNaN(ms) ? encodeTerms(value as Terms) : String(ms)
}

const spellOut = ({ http, redis, ...rest }: Terms): object => ({
  ...rest,
  redis: redis && { host: "127.0.0.1", port: 6379, ...(redis !== true && redis) },
  http: http === true
    ? { host: "127.0.0.1", port: 11_000 }
    : http && { host: http.host ?? "127.0.0.1", port: http.port }
})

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
export const findContradiction = (given: Terms, running: Terms): string | undefined => {
  const found = findDifference(spellOut(decodeTerms(encodeTerms(given))), spellOut(running), "")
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
