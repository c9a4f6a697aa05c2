/** `get`, `set`, `delete`, `list` and `compact`: commands on the store, sent to any node over HTTP. */
import type { Entry } from "@distkv/core"
import { SettingText } from "@distkv/core/internal"
import { Effect, Option, Stream } from "effect"
import { Argument, Command } from "effect/cli"
import { connect } from "../Connection.ts"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import { choice, count, endpoints, Json, orUndefined, timeout, toggle, valued } from "../Flags.ts"
import { printJson, printLine, printValue, whileOutputIsOpen } from "../Output.ts"
import { describeSteps, withProgress } from "../Progress.ts"
import { escapeField } from "../streams/Escaping.ts"
import { readStandardInput } from "../streams/StandardInput.ts"
import { deleteAll } from "./deleteAll.ts"
import { listEntries } from "./listEntries.ts"

const common = { endpoints, timeout }

const consistency = choice(
  "consistency",
  ["linearizable", "lease", "stale"],
  "How fresh the result must be: linearizable (includes every acknowledged write), lease (the same, but faster if " +
    "the nodes run with --clock-drift), or stale (the data of the contacted node) (default: linearizable)"
).pipe(orUndefined)

const atRevision = count(
  "at-revision",
  0,
  "Read the store as it was at this revision, as long as its history is kept"
)

const key = Argument.String("key").pipe(Argument.withDescription("The key"))

const base64 = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("base64")

/** An entry as one line for people. Bytes that are not UTF-8 appear as U+FFFD. */
export const entryLine = (entry: Entry, keysOnly: boolean): string =>
  keysOnly ? escapeField(entry.key) : `${escapeField(entry.key)}\t${escapeField(decoder.decode(entry.value))}`

const decoder = new TextDecoder()

/** An entry as in the HTTP interface. */
const entryJson = (entry: Entry) => ({
  key: entry.key,
  value: base64(entry.value),
  createRevision: String(entry.createRevision),
  modRevision: String(entry.modRevision),
  version: entry.version,
  lease: entry.leaseId === null ? null : String(entry.leaseId),
  ttl: entry.ttl ?? null,
  ...(entry.expiresInMs !== undefined && { expiresInMs: entry.expiresInMs })
})

export const getCommand = Command.make(
  "get",
  { ...common, consistency, atRevision, key },
  (flags) =>
    Effect.gen(function*() {
      const { atRevision, consistency, endpoints, key, timeout } = flags
      const store = yield* connect(endpoints)
      const entry = yield* store.get(key, { consistency, atRevision, timeout })
      if (yield* Json) return yield* printJson({ ...entryJson(entry), revision: String(entry.revision) })
      yield* printValue(entry.value)
    })
).pipe(
  Command.withDescription("Print the value of a key, byte for byte; on a terminal, with control characters escaped")
)

const toCondition = (ifRevision: number | undefined): { readonly ifRevision?: number } =>
  ifRevision === undefined ? {} : { ifRevision }

export const setCommand = Command.make("set", {
  ...common,
  ifRevision: count(
    "if-revision",
    0,
    "Set the key only if it was last changed at this revision; 0 means that it must not exist"
  ),
  create: toggle("create", "Set the key only if it does not exist"),
  ttl: orUndefined(valued("ttl", SettingText.duration, "Delete the key after this time")),
  lease: count("lease", 1, "Attach the key to this lease, with which it ends"),
  key,
  value: Argument.String("value").pipe(Argument.withDescription("The value, or - to read it from standard input"))
}, (flags) =>
  Effect.gen(function*() {
    if (flags.create && flags.ifRevision !== undefined) {
      return yield* misused("--create and --if-revision cannot be used together")
    }
    if (flags.ttl !== undefined && flags.lease !== undefined) {
      return yield* misused("--ttl and --lease cannot be used together")
    }
    const store = yield* connect(flags.endpoints)
    const value = flags.value === "-" ? yield* readStandardInput : flags.value
    const result = yield* store.set(flags.key, value, {
      ...toCondition(flags.create ? 0 : flags.ifRevision),
      ttl: flags.ttl,
      lease: flags.lease,
      timeout: flags.timeout
    })
    yield* (yield* Json)
      ? printJson({ revision: String(result.revision), created: result.created })
      : printLine(`${result.created ? "created" : "set"} at revision ${result.revision}`)
  })).pipe(Command.withDescription("Set the value of a key"))

/** The range to delete; null for a single key. */
const chooseRange = (
  flags: {
    readonly all: boolean
    readonly prefix: boolean
    readonly ifRevision: number | undefined
    readonly key: string | undefined
  }
): Effect.Effect<{ readonly all: true } | { readonly prefix: string } | null, CommandFailed> => {
  const { all, ifRevision, key, prefix } = flags
  if ((all || prefix) && ifRevision !== undefined) {
    return Effect.fail(misused(`--${all ? "all" : "prefix"} and --if-revision cannot be used together`))
  }
  if (all) {
    return prefix || key !== undefined
      ? Effect.fail(misused("--all deletes every key, so it cannot be used with a key or --prefix"))
      : Effect.succeed({ all })
  }
  if (key === undefined) return Effect.fail(misused("specify a key, or --all to delete every key"))
  if (prefix && key === "") {
    return Effect.fail(misused("an empty prefix matches every key: use --all to delete them"))
  }
  return Effect.succeed(prefix ? { prefix: key } : null)
}

export const deleteCommand = Command.make("delete", {
  ...common,
  ifRevision: count("if-revision", 1, "Delete the key only if it was last changed at this revision"),
  prefix: toggle("prefix", "Delete every key that begins with KEY, atomically if there are at most 10,000"),
  all: toggle("all", "Delete every key"),
  key: key.pipe(Argument.optional, Argument.map(Option.getOrUndefined))
}, (flags) =>
  Effect.gen(function*() {
    const range = yield* chooseRange(flags)
    const store = yield* connect(flags.endpoints)
    const { deleted, revision } = range === null
      ? yield* store.delete(flags.key ?? "", { ...toCondition(flags.ifRevision), timeout: flags.timeout })
      : yield* withProgress({ isLogged: !(yield* Json) }, (show) =>
        deleteAll(store, { ...range, timeout: flags.timeout }, (done, isWaiting) =>
          show(describeSteps("deleted", done, "key", isWaiting))))
    if (yield* Json) {
      return yield* printJson({ revision: String(revision), deleted })
    }
    const keys = Number(deleted)
    yield* printLine(
      keys === 0 ? "nothing to delete" : `deleted ${keys} ${keys === 1 ? "key" : "keys"} at revision ${revision}`
    )
  })).pipe(Command.withDescription("Delete a key; it is not an error if the key does not exist"))

export const listCommand = Command.make("list", {
  ...common,
  consistency,
  atRevision,
  limit: count("limit", 1, "The maximum number of entries to print (default: all)"),
  count: toggle("count", "Print only the number of entries"),
  keysOnly: toggle("keys-only", "Print only the keys"),
  reverse: toggle("reverse", "Print entries in reverse order"),
  prefix: Argument.String("prefix").pipe(
    Argument.withDescription("Print only keys that begin with this prefix"),
    Argument.withDefault("")
  )
}, ({ count, endpoints, limit, prefix: given, ...flags }) =>
  Effect.gen(function*() {
    const json = yield* Json
    const prefix = given === "" ? undefined : given
    if (count) {
      if (limit !== undefined) return yield* misused("--count and --limit cannot be used together")
      const store = yield* connect(endpoints)
      const counted = yield* store.list({ ...flags, prefix, limit: 1, keysOnly: true, count })
      return yield* json
        ? printJson({ revision: String(counted.revision), count: counted.count })
        : printLine(String(counted.count))
    }
    // Without the mark, an import would take the missing values for empty ones.
    const toJson = flags.keysOnly ? (entry: Entry) => ({ ...entryJson(entry), keysOnly: true }) : entryJson
    const toLine = (entry: Entry): string => json ? JSON.stringify(toJson(entry)) : entryLine(entry, flags.keysOnly)
    const entries = yield* listEntries(endpoints, { ...flags, prefix }, limit)
    yield* whileOutputIsOpen(Stream.runForEachArray(entries, (some) => printLine(some.map(toLine).join("\n"))))
  })).pipe(Command.withDescription("Print keys and values in key order, one entry per line, all as of the same moment"))

const revision = SettingText.wholeFrom(0)

export const compactCommand = Command.make("compact", {
  ...common,
  revision: Argument.String("revision").pipe(
    Argument.withDescription("The oldest revision that can still be read afterwards"),
    Argument.filterMap((given) => Option.fromUndefinedOr(revision.parse(given)), () => revision.expected)
  )
}, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    const { compactRevision } = yield* store.compact(flags.revision, { timeout: flags.timeout })
    yield* (yield* Json)
      ? printJson({ compactRevision: String(compactRevision) })
      : printLine(`the store can be read from revision ${compactRevision} on`)
  })).pipe(Command.withDescription("Drop the history up to a revision, to free space"))
