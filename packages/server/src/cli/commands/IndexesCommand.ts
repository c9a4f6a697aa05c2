/** `indexes`: lists the indexes of collections, and drops one. */
import type { DistKvClient } from "@distkv/client"
import type { Entry, ListResult, Txn } from "@distkv/core"
import {
  describeIndex,
  findUniquePart,
  retryStep,
  SettingText,
  toEntryBase,
  toIndexKeys,
  toIndexShape
} from "@distkv/core/internal"
import { findIndexStatuses, type IndexRequest, type IndexStatus, isKey } from "@distkv/core/internal/contract"
import { type Duration, Effect, Option } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { connect } from "../Connection.ts"
import { failed } from "../ExitStatus.ts"
import { endpoints, Json, timeout, toggle, valued } from "../Flags.ts"
import { noteLine, printJson, printLine, table } from "../Output.ts"
import { escapeField } from "../streams/Escaping.ts"

type Store = DistKvClient["Service"]
type Timeout = Duration.Duration | undefined

interface Counts {
  readonly records?: number | undefined
  readonly entries?: number | undefined
}

const request = (store: Store, index: IndexRequest, timeout: Timeout) =>
  Effect.map(store.txn({ index } as Txn, { timeout }), (result) => findIndexStatuses(result) ?? [])

/** Both counts are of one revision. */
const count = Effect.fnUntraced(function*(store: Store, { id, prefix }: IndexStatus, timeout: Timeout) {
  const options = { count: true, keysOnly: true, limit: 1, timeout }
  const { count: records, revision: atRevision } = yield* store.list({ ...options, prefix })
  const { count: entries } = yield* store.list({ ...options, prefix: toEntryBase(prefix, id), atRevision })
  return { records, entries } satisfies Counts
})

const visit = Effect.fnUntraced(function*(store: Store, prefix: string, timeout: Timeout, see: (entry: Entry) => void) {
  for (let [after, more]: [string | undefined, boolean] = [undefined, true]; more;) {
    const page: ListResult = yield* store.list({ prefix, after, limit: 1000, timeout })
    page.entries.forEach(see)
    after = page.entries.at(-1)?.key ?? after
    more = page.more
  }
})

/** The store keeps the counts of the filling. Records may have been repaired since, so flaws are counted again. */
const recountFlaws = Effect.fnUntraced(function*(store: Store, index: IndexStatus, timeout: Timeout) {
  if (index.state !== "ready") return index
  const shape = toIndexShape(index, index.id)
  let [duplicates, overlong, last]: [number, number, string | null] = [0, 0, null]
  if (index.duplicates > 0) {
    yield* visit(store, shape.base, timeout, ({ key }) => {
      const values = findUniquePart(shape, key)
      if (values !== null && values === last) duplicates++
      last = values
    })
  }
  if (index.overlong > 0) {
    yield* visit(store, index.prefix, timeout, ({ key, leaseId, value }) => {
      const [entry = null] = leaseId === null ? toIndexKeys([shape], key, value) : []
      if (entry !== null && !isKey(entry)) overlong++
    })
  }
  return { ...index, duplicates, overlong }
})

const describeFields = ({ defaults, nulls, on }: IndexStatus): string =>
  on.map((path, place) => defaults?.[place] == null ? path : `${path}=${JSON.stringify(defaults[place])}`).join(",") +
  (nulls === undefined ? "" : " (nulls first)")

const describeState = ({ duplicates, filled, overlong, state }: IndexStatus): string => {
  const notes = [
    ...state === "filling" ? [`${filled} records so far`] : [],
    ...duplicates > 0 ? [`has ${duplicates} duplicates`] : [],
    ...overlong > 0 ? [`leaves out ${overlong} overlong records`] : []
  ]
  return notes.length === 0 ? state : `${state} (${notes.join(", ")})`
}

const toLines = (indexes: ReadonlyArray<IndexStatus & Counts>, isCounted: boolean): ReadonlyArray<string> =>
  table([
    ["ID", "PREFIX", "FIELDS", "UNIQUE", ...isCounted ? ["RECORDS", "ENTRIES"] : [], "STATE"],
    ...indexes.map((index) => [
      String(index.id),
      escapeField(index.prefix),
      escapeField(describeFields(index)),
      index.unique ? "yes" : "no",
      ...isCounted ? [String(index.records), String(index.entries)] : [],
      describeState(index)
    ])
  ])

/** The leader deletes the entries, and continues if this command ends first. */
const drop = Effect.fnUntraced(
  function*(store: Store, all: ReadonlyArray<IndexStatus>, given: string, timeout: Timeout) {
    const index = all.find(({ id }) => String(id) === given)
    if (index === undefined) return yield* failed(`there is no index ${given}; \`distkv indexes\` lists their ids`)
    const { id, prefix } = index
    let left = yield* request(store, { action: "drop", prefix, id }, timeout)
    while (left.some((one) => one.id === id)) {
      yield* Effect.sleep(100)
      left = yield* retryStep(request(store, { action: "inspect", prefix }, timeout), { timeout })
    }
    yield* (yield* Json) ? printJson({ dropped: given }) : printLine(`dropped ${describeIndex(index)}`)
  }
)

export const indexesCommand = Command.make("indexes", {
  endpoints,
  timeout,
  prefix: Argument.String("prefix").pipe(
    Argument.withDescription("Show only the indexes of collections whose prefix begins with this one"),
    Argument.withDefault("")
  ),
  count: toggle("count", "Also count the records of each collection, and the entries of each index"),
  drop: valued(
    "drop",
    { ...SettingText.text, metavar: "ID" },
    "Drop the index with this id, and wait until its entries are deleted. Its lookups then fail"
  ).pipe(Flag.optional)
}, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    const stored = yield* request(store, { action: "inspect", prefix: flags.prefix }, flags.timeout)
    if (Option.isSome(flags.drop)) return yield* drop(store, stored, flags.drop.value, flags.timeout)
    const all = yield* Effect.forEach(stored, (one) => recountFlaws(store, one, flags.timeout))
    const indexes: ReadonlyArray<IndexStatus & Counts> = flags.count
      ? yield* Effect.forEach(all, (one) =>
        Effect.map(count(store, one, flags.timeout), (counts) => ({ ...one, ...counts })))
      : all
    if (yield* Json) {
      return yield* Effect.forEach(indexes, (one) =>
        printJson({ ...one, id: String(one.id) }), { discard: true })
    }
    yield* indexes.length === 0 ? noteLine("there are no indexes") : printLine(toLines(indexes, flags.count).join("\n"))
  })).pipe(Command.withDescription("List the indexes of collections with their states, or drop one"))
