/** The store calls of a service, in the words of a story. */
import type { DistKv, Entry, ListResult, Op, Txn, WatchEvent } from "@distkv/core"
import { findIndexed } from "@distkv/core/internal/simulator"
import { type Effect, Option } from "effect"
import type { Activity } from "../explore/Contract.ts"
import { type ShowStored, showValue } from "./Texts.ts"

export interface CallText<A> {
  readonly activity: Activity
  /** The key, lock or queue. */
  readonly subject: string
  readonly text: string
  readonly showResult?: (result: A) => string
  /** True if this result of a write says that it has changed nothing. */
  readonly isVoid?: (result: A) => boolean
}

/** The keys that queues, schedules and locks keep for themselves. Other keys below `queue/` may be the user's. */
export const isBookkeeping = (key: string): boolean =>
  /^(\.distkv\/|queue-activity\/|cron\/|queue\/cron%2F|queue\/[^/]+\/($|claim|element|hung|paused|ready|settled))/.test(
    key
  )

export const nameQueue = (base: string): string => base.replace(/^queue\//, "").replaceAll("%2F", "/")

interface Range {
  readonly key?: string | undefined
  readonly prefix?: string | undefined
  readonly from?: string | undefined
}

export const nameRange = (range: Range | undefined): string => range?.key ?? range?.prefix ?? range?.from ?? ""

const showOptions = (options: object | undefined): string => {
  const given = Object.entries(options ?? {}).filter(([name, value]) => value !== undefined && name !== "timeout")
  return given.length === 0 ? "" : ` ${showValue(Object.fromEntries(given))}`
}

const showEntry = (show: ShowStored) => (entry: Entry | null): string =>
  entry === null ? "nothing" : show(entry.key, entry.value)

export const showEvent = (show: ShowStored) => (event: WatchEvent): string =>
  event._tag === "Put" ? `${event.entry.key} = ${showEntry(show)(event.entry)}` : `${event.key} is gone`

const describeOp = (show: ShowStored) => (op: Op): ReadonlyArray<readonly [subject: string, text: string]> => {
  const [name, range] = Object.entries(op)[0] as [string, Range]
  const key = nameRange(range)
  if (!("set" in op)) return isBookkeeping(key) ? [] : [[key, `${name} ${key}`]]
  const value = show(key, op.set.value)
  const queue = /^(queue\/(?!cron%2F)[^/]+)\/element\//.exec(key)?.[1]
  if (queue !== undefined && /^[{…]/.test(value)) return [[queue, `add a job to ${nameQueue(queue)}`]]
  return isBookkeeping(key) ? [] : [[key, "increment" in op.set ? `increment ${key}` : `set ${key} = ${value}`]]
}

export const guardFailed = "a guard has failed"

const describeTxn = (show: ShowStored) => (txn: Txn): CallText<{ readonly succeeded: boolean }> | null => {
  const ops = (txn.then?.length ? txn.then : txn.else ?? []).flatMap(describeOp(show))
  return ops[0] === undefined ? null : {
    activity: "txn",
    subject: ops[0][0],
    text: `txn: ${ops.map(([, text]) => text).join(", ")}`,
    showResult: ({ succeeded }) => succeeded ? "ok" : guardFailed,
    isVoid: ({ succeeded }) => !succeeded && !txn.else?.length
  }
}

const describe = <A>(
  activity: Activity,
  subject: string,
  rest: string = "",
  showResult: (result: A) => string = () => "ok"
): CallText<A> | null =>
  isBookkeeping(subject) ? null : { activity, subject, text: `${activity} ${subject}${rest}`, showResult }

const describeDelete = <A extends { readonly deleted: boolean | number }>(
  text: CallText<A> | null
): CallText<A> | null => text && { ...text, isVoid: ({ deleted }) => !deleted }

const describeLookup = (range: Range | undefined): CallText<ListResult> | null => {
  const indexed = findIndexed(nameRange(range))
  return indexed && {
    activity: "list",
    subject: indexed.prefix,
    text: `look up ${indexed.prefix} in an index`,
    showResult: ({ entries }) =>
      showValue(entries.map(({ key }) => indexed.prefix + key.slice(key.lastIndexOf("\0") + 1)))
  }
}

type Service = DistKv["Service"]
type Described = Extract<Activity, Exclude<keyof Service, "watch">>

/** Each gives null for a call that is none of the user's own. */
type CallTexts = {
  readonly [Name in Described]: (
    ...args: Parameters<Service[Name]>
  ) => CallText<Effect.Success<ReturnType<Service[Name]>>> | null
}

export const makeCallTexts = (show: ShowStored): CallTexts => ({
  get: (key, options) => describe("get", key, showOptions(options), showEntry(show)),
  getMany: (keys, options) => {
    // A lookup reads the definition of its index before its records.
    const first = keys[0] !== undefined && findIndexed(keys[0]) !== null ? 1 : 0
    return first > 0 && keys.length === 1 ? null : describe(
      "getMany",
      keys.slice(first).join(", "),
      showOptions(options),
      ({ entries }) => entries.slice(first).map(showEntry(show)).join(", ")
    )
  },
  list: (range) =>
    describeLookup(range) ??
      describe("list", nameRange(range), "", ({ entries }) => showValue(entries.map(({ key }) => key))),
  set: (key, value, options) => describe("set", key, ` = ${show(key, value)}${showOptions(options)}`),
  setMany: (entries) => describe("setMany", entries.map(([key, value]) => `${key} = ${show(key, value)}`).join(", ")),
  delete: (key, options) => describeDelete(describe("delete", key, showOptions(options))),
  deleteRange: (range) => describeDelete(describe("deleteRange", nameRange(range))),
  modify: (key) => describe("modify", key),
  txn: describeTxn(show),
  lock: (name) => describe("lock", name),
  tryLock: (name) => describe("tryLock", name, "", (lock) => Option.isSome(lock) ? "ok" : "taken")
})
