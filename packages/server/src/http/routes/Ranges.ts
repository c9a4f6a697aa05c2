/** `/v1/kv`: listing and deleting ranges. */
import { entryText, idempotencyHeader, parseIdempotencyKey } from "@distkv/client/internal"
import {
  type AtRevision,
  type DeleteRangeOptions,
  InvalidRequest,
  type ListOptions,
  type ServiceError
} from "@distkv/core"
import { askForPage, findOpenEnd } from "@distkv/core/internal"
import { Effect } from "effect"
import { auditDeleteRange } from "../../access/Audit.ts"
import { type Answer, jsonAnswer } from "../protocol/Answer.ts"
import type { Rows } from "../serving/Route.ts"
import type { Serving } from "../serving/Serving.ts"
import { listAll } from "./ListAll.ts"

const list = ({ kv, view }: Serving, options: ListOptions & AtRevision): Effect.Effect<Answer, ServiceError> =>
  options.prefix !== undefined && (options.from !== undefined || options.to !== undefined)
    ? Effect.fail(new InvalidRequest({ message: "prefix cannot be used together with from or to" }))
    : Effect.map(kv.list(askForPage(options)), (page) =>
      jsonAnswer(
        `{"revision":"${page.revision}","entries":[${page.entries.map((entry) => entryText(entry)).join(",")}],` +
          `"more":${page.more}${page.count === undefined ? "" : `,"count":${page.count}`}}`,
        `${view.headers(page.revision)}Distkv-Consistency: ${page.consistency}\r\n`
      ))

const deleteRange = (
  { caller, kv, view }: Serving,
  options: DeleteRangeOptions
): Effect.Effect<Answer, ServiceError> => {
  const range = options.from !== undefined || options.to !== undefined
  const ways = (options.prefix === undefined ? 0 : 1) + (range ? 1 : 0) + (options.all === undefined ? 0 : 1)
  if (ways !== 1) {
    return Effect.fail(
      new InvalidRequest({ message: "a range delete needs exactly one of: a prefix, from and to, all" })
    )
  }
  if (options.prefix === "" || options.from === "" || options.to === "") {
    return Effect.fail(
      new InvalidRequest({
        message: "prefix, from and to must not be empty: to delete every key, use the option all",
        option: "all"
      })
    )
  }
  return findOpenEnd(options) ??
    Effect.map(auditDeleteRange(caller, options, kv.deleteRange(options)), (result) =>
      jsonAnswer(
        `{"revision":"${result.revision}","deleted":${result.deleted}` +
          `${result.more === undefined ? "" : `,"more":${result.more}`}}`,
        view.headers(result.revision)
      ))
}

export const ranges: Rows<"ranges"> = {
  list: {
    operation: "list",
    rights: "read",
    lines: listAll,
    call: (serving, { query }) => list(serving, query)
  },
  deleteRange: {
    operation: "delete_range",
    rights: "write",
    idempotent: true,
    call: (serving, { headers, query: { all, ...range } }) =>
      Effect.flatMap(
        Effect.fromResult(parseIdempotencyKey(headers[idempotencyHeader])),
        (idempotencyKey) =>
          deleteRange(serving, {
            ...range,
            ...(all === undefined ? {} : { all: true }),
            ...(idempotencyKey === undefined ? {} : { idempotencyKey })
          })
      )
  }
}
