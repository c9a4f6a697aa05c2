/** What the routes for workflows and for queues share. They need only a store, so `kv.dashboard()` runs them too. */
import type { ServiceError } from "@distkv/core"
import { Effect } from "effect"
import { type Answer, jsonAnswer } from "../protocol/Answer.ts"
import { checkNames } from "../protocol/Parameters.ts"
import type { Query } from "../protocol/RequestTarget.ts"
import type { Serving } from "../serving/Serving.ts"

export type Kv = Serving["kv"]
export type Call = (serving: Pick<Serving, "kv" | "view">, query: Query) => Effect.Effect<Answer, ServiceError>

export const rowsPerPage = 20
/** The command line shows longer texts whole. */
export const textLength = 4096

/** `names` are the parameters beside `prefix`. */
export const answerJson = (
  names: ReadonlyArray<string>,
  read: (kv: Kv, query: Query) => Effect.Effect<unknown, ServiceError>
): Call =>
  Effect.fnUntraced(function*({ kv, view }, query) {
    yield* Effect.fromResult(checkNames(query, new Set(["prefix", ...names])))
    return jsonAnswer(JSON.stringify(yield* read(kv, query)), view.headers())
  })
