/**
 * Kubernetes' txn: if the key has this mod revision, put it, else get it. That is the store's `set` with `ifRevision`,
 * which takes half the processor time of a txn.
 */
import { Cause, Exit, Option } from "effect"
import type { Call } from "../../calls/Method.ts"
import { toOptionalKeyValue } from "../KeyValues.ts"
import { answerQuery } from "../ranges/Query.ts"
import type { PutStep, RangeStep } from "./Steps.ts"
import type { Tree } from "./Tree.ts"

export interface Swap {
  readonly ifRevision: number
  readonly put: PutStep
  readonly get: RangeStep | undefined
}

/** Null if the txn has another form. */
export const findSwap = ({ conditions, failure, success }: Tree): Swap | null => {
  if (conditions.length !== 1 || success.length !== 1 || failure.length > 1) return null
  const [{ keys, test }, put, get] = [conditions[0]!, success[0]!, failure[0]]
  // A `set` with a lease would need a fiber.
  if (put._tag !== "Put" || put.attachment !== undefined) return null
  const { key } = put.keys
  if (keys?.key !== key || test.target !== "modRevision" || test.op !== "=") return null
  return get === undefined || (get._tag === "Range" && get.keys?.key === key && get.query.at === undefined)
    ? { ifRevision: test.operand, put, get }
    : null
}

export const serveSwap = (call: Call<"TxnResponse">, { get, ifRevision, put: { keys, previous, value } }: Swap): void =>
  call.onEnd(call.backend.set(keys.key, value, { timeout: call.timeout, ifRevision, previous }, (exit) => {
    if (Exit.isSuccess(exit)) {
      const { revision } = exit.value
      const response_put = { header: { revision }, prev_kv: toOptionalKeyValue(exit.value.previous) }
      return call.reply({ header: call.node.header(revision), succeeded: true, responses: [{ response_put }] })
    }
    const error = Option.getOrUndefined(Cause.findErrorOption(exit.cause))
    if (error?._tag !== "CompareFailed") return call.failCause(exit.cause)
    const { current, revision } = error
    const response_range = get && answerQuery(get.query, { revision }, current === null ? [] : [current])
    call.reply({ header: call.node.header(revision), responses: response_range ? [{ response_range }] : [] })
  }))
