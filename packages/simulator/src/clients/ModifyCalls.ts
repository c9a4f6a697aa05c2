/**
 * Calls of simulated clients that modify an entry. The entry counts them: it is a list of marks, one for each call that
 * added to it, and so shows which calls took effect, how often, and in which order.
 */
import type { DistKv, Entry, EntryChange, ServiceError } from "@distkv/core"
import { Effect } from "effect"
import { marksIn } from "../invariants/state/AppliedHistory.ts"
import type { Prng } from "../world/Prng.ts"
import type { Call } from "./History.ts"
import type { Moment } from "./StoreMoments.ts"

export interface ModifyInput {
  readonly op: "modify"
  readonly key: string
  /** The mark to add; or the entry is deleted, or only looked at. */
  readonly change: { readonly mark: string } | "delete" | "look"
}

export interface ModifyOutput {
  readonly _tag: "Modified"
  readonly revision: number
  /** The marks that the call found. */
  readonly seen: ReadonlyArray<string>
  readonly isChanged: boolean
}

/** Few keys, so that several calls modify the same one at the same time. */
const keys = 2

export const drawModify = (random: Prng, nextMark: () => string): ModifyInput => {
  const key = `t/${random.int(1, keys)}`
  const kind = random.next()
  return { op: "modify", key, change: kind < 0.7 ? { mark: nextMark() } : kind < 0.8 ? "delete" : "look" }
}

export const requestModify = (
  kv: DistKv["Service"],
  { change, key }: ModifyInput,
  timeout: number
): Effect.Effect<ModifyOutput, ServiceError> => {
  const f = (entry: Entry | null): readonly [ReadonlyArray<string>, EntryChange] => {
    const seen = entry === null ? [] : marksIn(entry.value)
    if (change === "look") return [seen, null]
    return [seen, change === "delete" ? "delete" : { value: [...seen, change.mark].join(" ") }]
  }
  return Effect.map(kv.modify(key, f, { timeout }), ({ result, revision }) => ({
    _tag: "Modified",
    revision,
    seen: result,
    isChanged: change === "delete" ? result.length > 0 : change !== "look"
  }))
}

export const modifyText = ({ change, key }: ModifyInput): string =>
  `modify ${key}: ${typeof change === "string" ? change : `add ${change.mark}`}`

const startsWith = (marks: ReadonlyArray<string>, start: ReadonlyArray<string>): boolean =>
  start.every((mark, i) => marks[i] === mark)

const isSame = (a: ReadonlyArray<string>, b: ReadonlyArray<string>): boolean =>
  a.length === b.length && startsWith(a, b)

/**
 * Compares an answer with the store at its revision and right before it. Calls that share a commit find the marks of
 * those before them.
 */
export const compareModified = (
  { change, key }: ModifyInput,
  { isChanged, seen }: ModifyOutput,
  at: Moment,
  before: Moment
): string | null => {
  const marksAt = ({ entries }: Moment) => entries.get(key)?.value.split(" ") ?? []
  const [earlier, later] = [marksAt(before), marksAt(at)]
  const command = at.made?.command
  const isSet = command?._tag === "Put" && command.key === key
  const isDeleted = command?._tag === "Delete" && command.key === key
  if (!isChanged) {
    const isBetween = isSet ? startsWith(seen, earlier) && startsWith(later, seen) : isDeleted && isSame(seen, earlier)
    return isSame(seen, later) || isBetween ? null : "found what was not there"
  }
  if (typeof change === "string") return isDeleted && isSame(seen, earlier) ? null : "did not delete what it found"
  return isSet && startsWith(seen, earlier) && startsWith(later, [...seen, change.mark])
    ? null
    : "did not change what it found"
}

/** These must happen in many runs. */
export const modifyHappenings = ["commit shared", "entry modified", "modified entry deleted", "entry left"] as const

/** Counts what calls of `modify` did, for `Coverage`. */
export const countModified = (
  calls: ReadonlyArray<Call>,
  happened: (name: (typeof modifyHappenings)[number]) => void
): void => {
  const revisions = new Set<number>()
  for (const { input, result } of calls) {
    if (input.op !== "modify" || result._tag !== "Answered" || result.output._tag !== "Modified") continue
    const { isChanged, revision } = result.output
    happened(!isChanged ? "entry left" : input.change === "delete" ? "modified entry deleted" : "entry modified")
    if (isChanged && revisions.has(revision)) happened("commit shared")
    if (isChanged) revisions.add(revision)
  }
}
