/** Checks of the arguments of adapters. Those of core would load Effect. */
import type { DistKv } from "../api/DistKv.ts"
import { DistKvError } from "../api/DistKvError.ts"
import type { Duration } from "../api/Keys.ts"
import { maxPrefixBytes } from "./Keys.ts"
import { type AdapterStore, deferCalls, moveOutside } from "./Opening.ts"

export const invalid = (message: string): DistKvError =>
  new DistKvError(message, { code: "InvalidRequest", applied: "no" })

const checkStore = (call: string, kv: unknown): AdapterStore => {
  if (typeof (kv as Partial<DistKv> | undefined)?.outsideTransaction === "function") return moveOutside(kv as DistKv)
  throw invalid(`${call} needs a store as its first argument: the result of open(…) or connect(…)`)
}

/** The first argument of an adapter, which is a store or the Promise of one. */
export const takeStore = (call: string, kv: DistKv | PromiseLike<DistKv>): AdapterStore =>
  typeof (kv as Partial<PromiseLike<DistKv>> | undefined)?.then === "function"
    ? deferCalls(call, Promise.resolve(kv).then((opened) => checkStore(call, opened)))
    : checkStore(call, kv)

/** Every adapter has the option `prefix`, beside `names`. */
export const checkOptions = (call: string, options: unknown, names: ReadonlyArray<string>): void => {
  if (typeof options !== "object" || options === null) throw invalid(`the options of ${call} must be an object`)
  const unknown = Object.keys(options).find((name) => name !== "prefix" && !names.includes(name))
  if (unknown !== undefined) {
    throw invalid(`${call} has no option ${JSON.stringify(unknown)}; it has prefix, ${names.join(", ")}`)
  }
  const { prefix } = options as { readonly prefix?: unknown }
  if (prefix === undefined) return
  const isFolder = typeof prefix === "string" && prefix.endsWith("/") && prefix.isWellFormed()
  if (!isFolder || Buffer.byteLength(prefix) > maxPrefixBytes) {
    throw invalid(`prefix must be a text of at most ${maxPrefixBytes} bytes that ends with "/"`)
  }
}

export const checkChoice = <Choice extends string>(name: string, given: Choice, all: ReadonlyArray<Choice>): Choice => {
  if (all.includes(given)) return given
  throw invalid(`${name} must be one of: ${all.join(", ")}`)
}

const shortUnits = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }
const { d: day, h: hour, m: minute, s: second } = shortUnits
const longUnits = { nano: 1e-6, micro: 1e-3, milli: 1, second, minute, hour, day, week: 7 * day }

/** Reads the texts that the store's own calls read, such as "5m" and "5 minutes". Returns NaN for others. */
const toMillis = (duration: Duration): number => {
  if (typeof duration === "number") return duration
  const [, amount, short, long] = /^(\d+(?:\.\d+)?)(?:([a-z]+)|\s+([a-z]+?)s?)$/.exec(duration) ?? []
  return Number(amount) * (shortUnits[short as keyof typeof shortUnits] ?? longUnits[long as keyof typeof longUnits])
}

const longestTtl = "3650d"
const longestTtlMs = toMillis(longestTtl)

export const readDuration = (name: string, given: Duration, longest: Duration = longestTtl): number => {
  const ms = toMillis(given)
  if (ms > 0 && ms <= toMillis(longest)) return Math.ceil(ms)
  throw invalid(`${name} must be a duration above 0 and up to "${longest}", such as "30s" or a number of milliseconds`)
}

/** The nearest time that the store accepts. Libraries also pass fractions and centuries. */
export const toTtl = (ms: number): number => Math.min(Math.max(1, Math.ceil(ms)), longestTtlMs)
