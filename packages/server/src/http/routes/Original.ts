/** `/key`, as in the original library's example application. Values are strings. */
import { parseJson } from "@distkv/client/internal"
import {
  type CallOptions,
  type DistKv,
  type DistKvError,
  InvalidRequest,
  isKey,
  maxTxnOperations,
  type WriteOptions
} from "@distkv/core"
import { Effect, Result } from "effect"
import { type Answer, jsonAnswer, noCache } from "../protocol/Answer.ts"
import type { HeaderLines } from "../protocol/Head.ts"
import { writeOptionsOf } from "../protocol/Parameters.ts"
import { decodeText } from "../protocol/RequestBody.ts"
import { parseKey } from "../protocol/RequestTarget.ts"
import type { NodeView } from "../serving/NodeView.ts"
import type { RawRow, Rows, Serve } from "../serving/Route.ts"

type Service = typeof DistKv.Service

const invalid = (message: string) => new InvalidRequest({ message })
const tooLarge = (message: string) => new InvalidRequest({ message, tooLarge: true })

const decoder = new TextDecoder("utf-8", { ignoreBOM: true })

const get = (kv: Service, view: NodeView, key: string, options: CallOptions): Effect.Effect<Answer, DistKvError> =>
  Effect.map(kv.get(key, options), (entry) =>
    // An object literal would lose the property `__proto__`.
    jsonAnswer(
      `{${JSON.stringify(key)}:${JSON.stringify(decoder.decode(entry.value))}}`,
      `X-Content-Type-Options: nosniff\r\n${view.headers(entry.revision)}`
    ))

const done = (headers: HeaderLines): Answer => ({ status: 200, headers: noCache + headers, body: "" })

const remove = (kv: Service, view: NodeView, key: string, options: WriteOptions): Effect.Effect<Answer, DistKvError> =>
  Effect.map(kv.delete(key, options), (result) => done(view.headers(result.revision)))

const setAll = (
  kv: Service,
  view: NodeView,
  entries: ReadonlyArray<readonly [string, string]>,
  options: WriteOptions
): Effect.Effect<Answer, DistKvError> =>
  entries.length === 0
    ? Effect.sync(() => done(view.headers()))
    : Effect.map(kv.setMany(entries, options), (result) => done(view.headers(result.revision)))

/** Parses a JSON object whose values are strings. `__proto__` is a key like any other. */
const parseEntries = (
  body: Uint8Array,
  maxValueBytes: number
): Result.Result<ReadonlyArray<readonly [string, string]>, InvalidRequest> => {
  const parsed = Result.flatMap(decodeText(body), parseJson)
  if (Result.isFailure(parsed)) return Result.fail(parsed.failure)
  const object = parsed.success
  if (typeof object !== "object" || object === null || Array.isArray(object)) {
    return Result.fail(invalid("the body must be a JSON object whose values are strings"))
  }
  const entries: Array<readonly [string, string]> = []
  for (const [key, value] of Object.entries(object)) {
    if (typeof value !== "string") {
      return Result.fail(invalid("the body must be a JSON object whose values are strings"))
    }
    if (key === "" || !key.isWellFormed() || !value.isWellFormed()) {
      return Result.fail(invalid("keys and values must be well-formed strings, and keys must not be empty"))
    }
    if (!isKey(key)) return Result.fail(tooLarge("a key is longer than 1024 bytes"))
    if (value.length * 3 > maxValueBytes && Buffer.byteLength(value) > maxValueBytes) {
      return Result.fail(tooLarge(`a value is larger than ${maxValueBytes} bytes`))
    }
    entries.push([key, value])
  }
  return entries.length > maxTxnOperations
    ? Result.fail(tooLarge(`the body has more than ${maxTxnOperations} keys`))
    : Result.succeed(entries)
}

const prefix = "/key/"

/** Serves a call for the key in the path. */
const onKey = (
  call: (kv: Service, view: NodeView, key: string, options: WriteOptions) => Effect.Effect<Answer, DistKvError>
): Serve =>
(exchange, { path }, query) => {
  const { request, serving } = exchange
  const options = writeOptionsOf(query, request)
  if (Result.isFailure(options)) return exchange.fail(options.failure)
  const encoded = path.slice(prefix.length)
  if (encoded.includes("/")) {
    return exchange.fail(invalid("the path must be /key/{key}, with any / in the key written as %2F"))
  }
  const key = parseKey(encoded)
  if (Result.isFailure(key)) return exchange.fail(key.failure)
  exchange.run(() => call(serving.kv, serving.view, key.success, options.success))
}

const onObject: Serve = (exchange, _target, query) => {
  const { request, serving } = exchange
  const options = writeOptionsOf(query, request)
  if (Result.isFailure(options)) return exchange.fail(options.failure)
  exchange.withBody((body) =>
    exchange.run(() =>
      Effect.flatMap(
        Effect.fromResult(parseEntries(body, serving.maxValueBytes)),
        (entries) => setAll(serving.kv, serving.view, entries, options.success)
      )
    )
  )
}

export const original = {
  getOriginal: { operation: "get", rights: "read", serve: onKey(get) },
  // Escapes can make JSON text several times as long as the text that it stands for.
  setOriginal: {
    operation: "set_many",
    rights: "write",
    idempotent: true,
    maxBodyBytes: 4 * 1024 * 1024,
    anyContentType: true,
    serve: onObject
  },
  deleteOriginal: { operation: "delete", rights: "write", idempotent: true, serve: onKey(remove) }
} satisfies Rows<"original">

const misplaced: Serve = (exchange) => exchange.fail(invalid("the path must be /key"))

/** `/key/` has neither a key nor the object. */
export const trailingSlash: Readonly<Record<string, RawRow>> = {
  "GET /key/": original.getOriginal,
  "DELETE /key/": original.deleteOriginal,
  "POST /key/": { ...original.setOriginal, serve: misplaced }
}
