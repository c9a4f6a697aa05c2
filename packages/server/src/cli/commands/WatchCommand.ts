/** `watch`: prints changes as they happen. */
import { watchText } from "@distkv/client/internal"
import type { Entry, WatchMessage } from "@distkv/core"
import { Effect, Stream } from "effect"
import { Argument, Command } from "effect/cli"
import { clientOptions } from "../Connection.ts"
import { misused } from "../ExitStatus.ts"
import { count, endpoints, Json, toggle } from "../Flags.ts"
import { printLine, whileOutputIsOpen } from "../Output.ts"
import { escapeField } from "../streams/Escaping.ts"

const decoder = new TextDecoder()

const entryLine = (revision: number, what: string, { key, value }: Entry): string =>
  `${revision}\t${what}\t${escapeField(key)}\t${escapeField(decoder.decode(value))}`

/** A message as lines for people, one for each change. */
const formatLines = (message: WatchMessage): ReadonlyArray<string> => {
  if (message._tag === "Present") return message.entries.map((entry) => entryLine(entry.modRevision, "present", entry))
  if (message._tag !== "Changes") return []
  const { events, revision } = message
  return events.map((event) =>
    event._tag === "Put"
      ? entryLine(revision, "set", event.entry)
      : `${revision}\t${event._tag === "Delete" ? "deleted" : "expired"}\t${escapeField(event.key)}`
  )
}

export const watchCommand = Command.make("watch", {
  endpoints,
  sinceRevision: count(
    "since-revision",
    1,
    "Begin with the changes of this revision, as long as its history is kept (default: the next change)"
  ),
  initial: toggle("initial", "Print the present entries first"),
  prefix: Argument.String("prefix").pipe(
    Argument.withDescription("Watch only keys that begin with this prefix"),
    Argument.withDefault("")
  )
}, ({ endpoints, initial, prefix, sinceRevision }) =>
  Effect.gen(function*() {
    if (initial && sinceRevision !== undefined) {
      return yield* misused("--initial and --since-revision cannot be used together")
    }
    const { watchRange } = yield* Effect.promise(() => import("@distkv/client"))
    const nodes = yield* clientOptions(endpoints)
    const json = yield* Json
    yield* Stream.runForEach(watchRange(nodes, { prefix }, { initial, sinceRevision }), (message) => {
      const lines = json ? [watchText(message, null)] : formatLines(message)
      return lines.length === 0 ? Effect.void : printLine(lines.join("\n"))
    }).pipe(whileOutputIsOpen)
  })).pipe(
    Command.withDescription("Print each change of the keys as it happens: its revision, what happened, key and value")
  )
