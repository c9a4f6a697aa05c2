/** Sends PUT and DELETE to one node as POST, unless the node is too old for that. */
import type { HttpCall } from "../connections/Pool.ts"
import { methodHeader, methodParameter } from "../contract/MethodOverride.ts"
import { errorOf } from "../contract/Problem.ts"
import type { Reply } from "./Operation.ts"

/** After this time the node may have been upgraded. */
const rememberedMs = 60_000

const decoder = new TextDecoder()

export class Posting {
  #refusedAtMs = -Infinity

  wrap(call: HttpCall): HttpCall {
    const { method, target } = call
    if ((method !== "PUT" && method !== "DELETE") || performance.now() - this.#refusedAtMs < rememberedMs) return call
    return {
      ...call,
      method: "POST",
      target: `${target}${target.includes("?") ? "&" : "?"}${methodParameter}=${method}`
    }
  }

  /** Takes the reply to a wrapped call. True if the wrapping was refused, without any effect. */
  noteRefusal({ body, headers, status }: Reply): boolean {
    if (![400, 404, 405, 413].includes(status) || headers.get(methodHeader.toLowerCase()) !== null) return false
    // 0.1.0 checks the preconditions and the size of a request before it finds that there is no such route.
    const tag = errorOf(decoder.decode(body))?._tag
    if (status !== 405 && tag !== "NotFound" && tag !== "InvalidRequest") return false
    this.#refusedAtMs = performance.now()
    return true
  }
}
