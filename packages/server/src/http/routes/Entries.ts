/** `/v1/kv/{key}` and `/v1/kv?key=`, served without a router or promise, and mostly without a fiber. */
import type { DeleteResult, ReadEntry, SetResult } from "@distkv/core"
import { Result } from "effect"
import { checkKey, parseKey } from "../protocol/RequestTarget.ts"
import type { Rows, Serve } from "../serving/Route.ts"
import * as EntryCalls from "./EntryCalls.ts"
import { parseEntryRequest } from "./EntryRequest.ts"
import { setMany } from "./SetMany.ts"

const prefix = "/v1/kv/"

const serve = (method: "GET" | "HEAD" | "PUT" | "DELETE"): Serve => (exchange, { path }, query) => {
  const { request, serving } = exchange
  const inPath = path.startsWith(prefix)
  const key = inPath ? parseKey(path.slice(prefix.length)) : checkKey(query.get("key") ?? "")
  if (Result.isFailure(key)) return exchange.fail(key.failure)
  const parsed = parseEntryRequest(method, key.success, query, request.headers, inPath)
  if (Result.isFailure(parsed)) return exchange.fail(parsed.failure)
  const { kv, view } = serving
  const { backend } = exchange
  const call = parsed.success
  switch (call._tag) {
    case "Get":
      return exchange.begin<ReadEntry>(
        (done) => backend.get(call.key, call.options, done),
        (entry) => EntryCalls.getAnswer(view, call, entry),
        EntryCalls.absentHeaders
      )
    case "Delete": {
      const { condition } = call
      return condition !== undefined
        ? exchange.run(() => EntryCalls.removeMatching(kv, view, call, condition))
        : exchange.begin<DeleteResult>(
          (done) => backend.delete(call.key, call.options, done),
          (result) => EntryCalls.removeAnswer(view, result)
        )
    }
    case "Put": {
      const { condition } = call
      return exchange.withBody((value) =>
        condition !== undefined
          ? exchange.run(() => EntryCalls.putMatching(kv, view, call, condition, value))
          : exchange.begin<SetResult>(
            (done) => backend.set(call.key, value, call.options, done),
            (result) => EntryCalls.putAnswer(view, result)
          )
      )
    }
  }
}

export const entries: Rows<"entries"> = {
  get: { operation: "get", rights: "read", preconditions: true, serve: serve("GET") },
  head: { operation: "get", rights: "read", preconditions: true, serve: serve("HEAD") },
  set: {
    operation: "set",
    rights: "write",
    preconditions: true,
    idempotent: true,
    maxBodyBytes: "value",
    serve: serve("PUT")
  },
  setMany,
  delete: { operation: "delete", rights: "write", preconditions: true, idempotent: true, serve: serve("DELETE") }
}
