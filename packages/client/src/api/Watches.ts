/** `/v1/watch`: the changes of keys, as a stream. */
import { Result, Schema } from "effect"
import { HttpApiEndpoint, HttpApiGroup, HttpApiSchema, OpenApi } from "effect/http-api"
import { parseProgressText } from "../contract/Timeout.ts"
import { WatchManyJson } from "../contract/WatchWire.ts"
import { Flag, integer, problem, readFailures, timeout } from "./Fields.ts"

const Progress = Schema.String.check(
  Schema.makeFilter((text: string) => {
    const parsed = parseProgressText(text)
    return Result.isSuccess(parsed) || parsed.failure.message
  })
).annotate({ description: "After this time without a message, like 10s, the node sends `progress`. Maximum: 1 hour." })

const stream = (contentType: string) => Schema.String.pipe(HttpApiSchema.asText({ contentType }))
const messages = [stream("text/event-stream"), stream("application/x-ndjson")] as const

const described =
  "Messages: `present` (with `initial`: the next entries), `started`, `changes` (all changes at one revision, with " +
  "`events` of type `put`, `delete` or `expire`), `progress` (everything up to its revision was delivered), and " +
  "`failed` (the last message, with the `problem`)."

const watch = HttpApiEndpoint.get("watch", "/v1/watch", {
  query: {
    ...timeout,
    key: Schema.optionalKey(Schema.String),
    prefix: Schema.optionalKey(Schema.String),
    from: Schema.optionalKey(Schema.String),
    to: Schema.optionalKey(Schema.String),
    all: Schema.optionalKey(Schema.Literal("true")),
    sinceRevision: Schema.optionalKey(integer("a revision as a decimal number")),
    initial: Schema.optionalKey(Flag),
    previous: Schema.optionalKey(Flag),
    progress: Schema.optionalKey(Progress)
  },
  headers: {
    "last-event-id": Schema.optionalKey(
      Schema.String.annotate({
        description:
          "The `id` of the last event received. The stream resumes after it; `initial` and `sinceRevision` " +
          "then mean nothing. Browsers send it when they connect again. An id that this cluster has not reached gets 410."
      })
    )
  },
  success: messages,
  error: [...readFailures, problem(410)]
}).annotate(
  OpenApi.Description,
  "Streams the changes of a key, a prefix, a range or (`all=true`) the store, in order and without gaps: from now on, " +
    "from `sinceRevision` on, or after the present entries (`initial`). `previous` adds the entries that were " +
    `replaced. 410 means that this part of the history is no longer kept.\n\n${described}\n\nWith \`Accept: ` +
    "application/x-ndjson`, each message is a line with a JSON object, else an event whose data is that object."
)

const watchMany = HttpApiEndpoint.post("watchMany", "/v1/watch", {
  query: timeout,
  payload: WatchManyJson,
  success: messages,
  error: [...readFailures, problem(413), problem(415)]
}).annotate(
  OpenApi.Description,
  "Streams the changes of up to 10,000 watches. Each message has the `id` of its watch. A watch that fails ends with " +
    "`failed`, and the others continue."
)

export const Watches = HttpApiGroup.make("watches").add(watch).add(watchMany)
