/**
 * `POST …?method=PUT` stands for `PUT …`, and the same goes for `DELETE`. A proxy may repeat those two methods if a
 * connection breaks, and nginx does so by default. It does not repeat a POST.
 */

export const methodParameter = "method"

/** In each refusal of such a request. Nodes before 0.3.0 refuse them all, without this header. */
export const methodHeader = "Distkv-Method"
