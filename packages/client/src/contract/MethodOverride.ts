/**
 * `POST …?method=PUT` stands for `PUT …`, and the same goes for `DELETE`. A proxy may repeat those two methods if a
 * connection breaks, and nginx does so by default. It does not repeat a POST.
 */
import type { HttpCall } from "../connections/Pool.ts"

export const methodParameter = "method"

/** In each refusal of such a request. Without it, a client of 0.9.0 sends the request again with its own method. */
export const methodHeader = "Distkv-Method"

/** The same call as a POST, if it is a PUT or a DELETE. */
export const asPost = (call: HttpCall): HttpCall => {
  const { method, target } = call
  if (method !== "PUT" && method !== "DELETE") return call
  return { ...call, method: "POST", target: `${target}${target.includes("?") ? "&" : "?"}${methodParameter}=${method}` }
}
