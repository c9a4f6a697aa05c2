/** `indexes`: lists the indexes of collections, and drops one. */
import type { DistKvClient } from "@distkv/client"
import type { Txn } from "@distkv/core"
import { describeIndex, retryStep, SettingText, toEntryBase } from "@distkv/core/internal"
import { findIndexStatuses, type IndexRequest, type IndexStatus } from "@distkv/core/internal/contract"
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

const describeState = ({ duplicates, filled, overlong, state }: IndexStatus): string => {
  const notes = [
    ...state === "filling" ? [`${filled} records so far`] : [],
    ...duplicates > 0 ? [`found ${duplicates} duplicates`] : [],
    ...overlong > 0 ? [`left out ${overlong} overlong records`] : []
  ]
  return notes.length === 0 ? state : `${state} (${notes.join(", ")})`
}

const toLines = (indexes: ReadonlyArray<IndexStatus & Counts>, isCounted: boolean): ReadonlyArray<string> =>
  table([
    ["ID", "PREFIX", "FIELDS", "UNIQUE", ...isCounted ? ["RECORDS", "ENTRIES"] : [], "STATE"],
    ...indexes.map((index) => [
      String(index.id),
      escapeField(index.prefix),
      escapeField(index.on.join(",")),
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
  count: toggle("count", "Also count the records of each collection, and the entries of each index", "none"),
  drop: valued(
    "drop",
    { ...SettingText.text, metavar: "ID" },
    "Drop the index with this id, and wait until its entries are deleted. Its lookups then fail",
    "none"
  ).pipe(Flag.optional)
}, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    const all = yield* request(store, { action: "inspect", prefix: flags.prefix }, flags.timeout)
    if (Option.isSome(flags.drop)) return yield* drop(store, all, flags.drop.value, flags.timeout)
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
