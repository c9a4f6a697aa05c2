/**
 * The steps of a branch as operations of the store's txn, and their responses as etcd's.
 *
 * The store's txn returns a bounded amount, because every replica executes it. Entries beyond that are missing from its
 * responses, and are read from the history afterwards (`Answers.ts`).
 */
import type { Entry, Op, TxnResponse } from "@distkv/core"
import type { TxnDeleteRangeResponse, TxnDeleteResponse, TxnListResponse, TxnSetResponse } from "@distkv/core"
import type { Sent } from "../../wire/MessageTypes.ts"
import { toKeyValue, toOptionalKeyValue } from "../KeyValues.ts"
import { answerQuery, isPage, type Query } from "../ranges/Query.ts"
import { maxPageEntries } from "../ranges/Sources.ts"
import type { DeleteStep, RangeStep, Step } from "./Steps.ts"

export interface Program {
  readonly steps: ReadonlyArray<Step>
  /** False if the store only writes, and returns no entry. */
  readonly returnsEntries: boolean
  readonly operations: ReadonlyArray<Op>
  /** The place of each step's first operation, and then the number of all. */
  readonly places: ReadonlyArray<number>
}

const toList = (from: string, to: string | undefined, query: Query): Op => {
  const count = isPage(query)
  const limit = count ? Math.max(1, Math.min(query.limit, maxPageEntries)) : maxPageEntries
  return { list: { from, to, limit, count, reverse: query.reverse, keysOnly: !query.needsValues } }
}

const addOperations = (operations: Array<Op>, step: Step, returnsEntries: boolean): void => {
  const { keys } = step
  if (keys === null) return
  if (step._tag === "Range") {
    if (!returnsEntries || step.query.at !== undefined) return
    const range = step.keys!
    operations.push(range.key === undefined ? toList(range.from, range.to, step.query) : { get: { key: range.key } })
    return
  }
  const previous = step.previous && returnsEntries
  if (step._tag === "Put") {
    const set = { key: step.keys.key, value: step.value, previous }
    operations.push({ set: step.attachment === undefined ? set : { ...set, ...step.attachment } })
  } else if (keys.key !== undefined) operations.push({ delete: { key: keys.key, previous } })
  else {
    if (previous) operations.push({ list: { ...keys, limit: maxPageEntries } })
    operations.push({ deleteRange: keys })
  }
}

export const compile = (steps: ReadonlyArray<Step>, returnsEntries: boolean): Program => {
  const operations: Array<Op> = []
  const places = [0]
  for (const step of steps) {
    addOperations(operations, step, returnsEntries)
    places.push(operations.length)
  }
  return { steps, returnsEntries, operations, places }
}

/** The response to a step. If it `lacksEntries`, a range also lacks `count` and `more`. */
export interface Answer {
  readonly response: Sent<"ResponseOp">
  readonly lacksEntries: boolean
}

export interface Outcome {
  readonly steps: ReadonlyArray<Step>
  readonly answers: ReadonlyArray<Answer>
  /** The revisions before and after the txn. */
  readonly before: number
  readonly after: number
}

type Header = Sent<"ResponseHeader">

const answerRange = ({ keys, query }: RangeStep, header: Header, response: TxnResponse | undefined): Answer => {
  const lacking = { response: { response_range: { header } }, lacksEntries: keys !== null }
  if (keys === null || response === undefined) return lacking
  const { count, entries, more }: TxnListResponse = keys.key === undefined
    ? response as TxnListResponse
    : { entries: response === null ? [] : [response as Entry], more: false }
  return more && !(isPage(query) && entries.length >= query.limit)
    ? lacking
    : { response: { response_range: answerQuery(query, header, entries, count) }, lacksEntries: false }
}

const countDeleted = (response: TxnResponse | undefined): number =>
  Number((response as TxnDeleteResponse | TxnDeleteRangeResponse | undefined)?.deleted ?? 0)

const answerDelete = ({ keys, previous }: DeleteStep, header: Header, own: ReadonlyArray<TxnResponse>): Answer => {
  const deleted = countDeleted(own.at(-1))
  let entries: ReadonlyArray<Entry> = []
  if (own.length === 2) entries = (own[0] as TxnListResponse).entries
  else if (keys?.key !== undefined) entries = [(own[0] as TxnDeleteResponse).previous ?? []].flat()
  const lacksEntries = previous && entries.length < deleted
  const prev_kvs = lacksEntries ? [] : entries.map(toKeyValue)
  return { response: { response_delete_range: { header, deleted, prev_kvs } }, lacksEntries }
}

/** `after` is the revision of the store's result. Responses before the first change have the revision before it. */
export const interpret = (program: Program, responses: ReadonlyArray<TxnResponse>, after: number): Outcome => {
  const { places, returnsEntries, steps } = program
  const findOwn = (place: number) => responses.slice(places[place], places[place + 1])
  const firstChange = steps.findIndex((step, place) =>
    step._tag === "Put" || (step._tag === "Delete" && countDeleted(findOwn(place).at(-1)) > 0)
  )
  const before = firstChange < 0 ? after : after - 1
  const answers = steps.map((step, place): Answer => {
    const header = { revision: place < firstChange ? before : after }
    const own = findOwn(place)
    if (step._tag === "Range") return answerRange(step, header, own[0])
    if (step._tag === "Delete") return answerDelete(step, header, own)
    const { created, previous } = own[0] as TxnSetResponse
    const lacksEntries = step.previous && !created && !returnsEntries
    return { response: { response_put: { header, prev_kv: toOptionalKeyValue(previous) } }, lacksEntries }
  })
  return { steps, answers, before, after }
}
