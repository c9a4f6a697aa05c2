/** The dashboard and the metrics that a service serves itself. */
import type { Abortable, Duration } from "./Keys.ts"

/** The options of `dashboard`. */
export interface DashboardOptions {
  /**
   * Decides on each request, and only true admits it. It gets the request that the dashboard was given, so declare its
   * parameter with that type. Behind a login of your own, pass `() => true`.
   */
  authorize(request: { readonly headers: object }): boolean | Promise<boolean>
  /**
   * `"jobs"` shows and manages queues and schedules, and shows no other keys. `"read"` shows all keys too, and changes
   * nothing. `"admin"` shows and changes both. Only these two show single keys of Redis, and the arguments of its slow
   * commands. Default: `"jobs"`.
   */
  readonly access?: "jobs" | "read" | "admin" | undefined
  /** The prefix of the queues. Default: `"queue/"`. */
  readonly prefix?: string | undefined
  /** A job that has run for this long is reported as stuck. Default: 10 minutes. */
  readonly stuckAfter?: Duration | undefined
}

/** A handler for Node's request and response, as in Express. */
export interface Dashboard {
  (request: { readonly headers: object }, response: { statusCode: number }): void
  /** The same for Hono, Next.js and other servers that use `Request` and `Response`. */
  readonly fetch: (request: Request) => Promise<Response>
}

/** The options with which `metrics` returns text. */
export interface MetricsOptions extends Abortable {
  readonly format: "prometheus"
  /** The prefix of the queues. Default: `"queue/"`. */
  readonly prefix?: string | undefined
}
