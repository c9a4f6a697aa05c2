/** The messages of watches as JSON: one object for each, as a line or as the data of an event. */
import {
  type Entry,
  Key,
  type ReplacedEntry,
  Revision,
  type ServiceError,
  type WatchEvent,
  type WatchMessage
} from "@distkv/core/internal/contract"
import { Schema } from "effect"
import { errorOf, ProblemJson, problemOf } from "./Problem.ts"
import { CurrentJson, entryFrom, EntryJson, entryText, RevisionText, toEntry } from "./Wire.ts"

/** The entry before a change; `value` is null if those of one revision have more than 16 MiB. */
const previous = { previous: Schema.optionalKey(Schema.NullOr(CurrentJson)) }

const WatchEventJson = Schema.Union([
  Schema.Struct({ type: Schema.Literal("put"), entry: EntryJson, ...previous }),
  Schema.Struct({ type: Schema.Literals(["delete", "expire"]), key: Key, ...previous })
])

/** The id of its watch, if a stream has several. */
const id = { id: Schema.optionalKey(Schema.String) }

export const WatchMessageJson = Schema.Union([
  Schema.Struct({
    type: Schema.Literal("present"),
    ...id,
    revision: RevisionText,
    entries: Schema.Array(EntryJson)
  }),
  Schema.Struct({ type: Schema.Literals(["started", "progress"]), ...id, revision: RevisionText }),
  Schema.Struct({
    type: Schema.Literal("changes"),
    ...id,
    revision: RevisionText,
    events: Schema.Array(WatchEventJson)
  }),
  Schema.Struct({ type: Schema.Literal("failed"), ...id, problem: ProblemJson })
])
export type WatchMessageJson = typeof WatchMessageJson.Type

const Since = Schema.Union([RevisionText, Revision])

/** Watches that share a stream. Each takes the parameters of a single one. */
export const WatchManyJson = Schema.Struct({
  watches: Schema.Array(Schema.Struct({
    id: Schema.String,
    key: Schema.optionalKey(Schema.String),
    prefix: Schema.optionalKey(Schema.String),
    from: Schema.optionalKey(Schema.String),
    to: Schema.optionalKey(Schema.String),
    all: Schema.optionalKey(Schema.Literal(true)),
    sinceRevision: Schema.optionalKey(Since),
    initial: Schema.optionalKey(Schema.Boolean),
    previous: Schema.optionalKey(Schema.Boolean),
    progress: Schema.optionalKey(Schema.String)
  }))
})

const noBytes = new Uint8Array(0)

const previousText = (entry: ReplacedEntry | null | undefined): string =>
  entry === undefined
    ? ""
    : `,"previous":${
      entry === null ? "null" : entryText({ ...entry, value: entry.value ?? noBytes }, entry.value !== null)
    }`

const eventText = (event: WatchEvent): string =>
  event._tag === "Put"
    ? `{"type":"put","entry":${entryText(event.entry)}${previousText(event.previous)}}`
    : `{"type":"${event._tag === "Delete" ? "delete" : "expire"}","key":${JSON.stringify(event.key)}${
      previousText(event.previous)
    }}`

/** The type of a message in JSON. */
export const typeOf = (message: WatchMessage): "present" | "started" | "changes" | "progress" =>
  message._tag === "Present"
    ? "present"
    : message._tag === "Started"
    ? "started"
    : message._tag === "Changes"
    ? "changes"
    : "progress"

const begin = (type: string, watch: string | null): string =>
  `{"type":"${type}"${watch === null ? "" : `,"id":${JSON.stringify(watch)}`}`

/** Encodes a message. `watch` is the id of its watch, or null if the stream has only one. */
export const watchText = (message: WatchMessage, watch: string | null): string => {
  const head = `${begin(typeOf(message), watch)},"revision":"${message.revision}"`
  if (message._tag === "Present") {
    return `${head},"entries":[${message.entries.map((one) => entryText(one)).join(",")}]}`
  }
  return message._tag === "Changes" ? `${head},"events":[${message.events.map(eventText).join(",")}]}` : `${head}}`
}

/** The last message of a watch that has failed. */
export const watchFailedText = (error: ServiceError, watch: string | null): string =>
  `${begin("failed", watch)},"problem":${problemOf(error).body}}`

const toReplaced = (json: CurrentJson): ReplacedEntry => ({
  ...entryFrom(json, json.value ?? noBytes),
  value: json.value
})

const toEvent = (json: typeof WatchEventJson.Type): WatchEvent => {
  const replaced = json.previous === undefined
    ? {}
    : { previous: json.previous === null ? null : toReplaced(json.previous) }
  if (json.type === "put") {
    const entry: Entry = toEntry(json.entry)
    return { _tag: "Put", entry, ...replaced }
  }
  return { _tag: json.type === "delete" ? "Delete" : "Expire", key: json.key, ...replaced }
}

/** Converts a decoded message. A failure is the error of the watch, or undefined if this version does not know it. */
export const toWatchMessage = (json: WatchMessageJson): WatchMessage | ServiceError | undefined => {
  switch (json.type) {
    case "present":
      return { _tag: "Present", revision: json.revision, entries: json.entries.map(toEntry) }
    case "started":
      return { _tag: "Started", revision: json.revision }
    case "progress":
      return { _tag: "Progress", revision: json.revision }
    case "changes":
      return { _tag: "Changes", revision: json.revision, events: json.events.map(toEvent) }
    case "failed":
      return errorOf(JSON.stringify(json.problem))
  }
}
