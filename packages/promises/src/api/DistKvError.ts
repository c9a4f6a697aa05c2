/** The error of all calls. */
import type { Entry } from "./Keys.ts"

/** What was short when a call got `Overloaded`. The reference of limits has the remedy for each. */
export type OverloadReason = "load" | "cpu" | "disk" | "memory" | "follower" | "takeover" | "bucket" | "limit" | "quota"

/** The codes of errors, each with its own fields. */
export type ErrorFields =
  | {
    readonly code:
      | "Aborted"
      | "DeadlineExceeded"
      | "Forbidden"
      | "LockLost"
      | "LockTimeout"
      | "NoLeader"
      | "NotFound"
      | "Shutdown"
      | "StorageFull"
      | "Unauthorized"
  }
  | { readonly code: "AlreadyOpened"; readonly directory: string; readonly holder?: string }
  | { readonly code: "Compacted"; readonly compactRevision: number }
  | { readonly code: "CompareFailed"; readonly current: Entry | null; readonly revision: number }
  | {
    readonly code: "DecodeFailed"
    readonly prefix: string
    readonly key: string
    readonly revision: number
    readonly reason: string
  }
  | {
    readonly code: "InvalidRequest"
    readonly tooLarge?: boolean
    readonly reused?: boolean
    readonly option?: string
    /** Another record has the same value in the unique index with these fields. */
    readonly duplicate?: ReadonlyArray<string>
  }
  | { readonly code: "KeyNotFound"; readonly key: string; readonly revision: number }
  | { readonly code: "LeaseExists" | "LeaseNotFound"; readonly lease: number }
  | { readonly code: "MembershipRejected"; readonly reason: string; readonly final: boolean }
  | { readonly code: "OutcomeUnknown"; readonly session?: string; readonly sequence?: string }
  | { readonly code: "Overloaded"; readonly retryAfterMs: number; readonly reason?: OverloadReason }
  | { readonly code: "SessionExpired"; readonly session: string; readonly sequence: string }
  | { readonly code: "StorageFailed"; readonly replaceNode?: boolean }

/** `"no"`: the call had no effect and never will. `"unknown"`: it may have had one. Null: it was not a write. */
export type Applied = "no" | "unknown" | null

/** An `Error` with a `code`, which decides its other fields, and with `applied`. */
export type DistKvError = Error & { readonly applied: Applied } & ErrorFields

/** Bundlers and hot reloads make several copies of this module, whose errors must pass each other's `instanceof`. */
const brand = Symbol.for("distkv.DistKvError")

/** The class of these errors, for `instanceof`. The code `Aborted` has the name `AbortError`, as elsewhere in Node. */
export const DistKvError = class DistKvError extends Error {
  constructor(message: string, fields: ErrorFields, options?: ErrorOptions) {
    super(message, options)
    Object.assign(this, fields)
    // A printed error must not show a stored value.
    if ("current" in fields) Object.defineProperty(this, "current", { enumerable: false })
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    if (this !== DistKvError) return super[Symbol.hasInstance](value)
    return typeof value === "object" && value !== null && brand in value
  }

  get [brand](): true {
    return true
  }

  override get name(): string {
    return "code" in this && this.code === "Aborted" ? "AbortError" : "DistKvError"
  }
} as unknown as new(
  message: string,
  fields: ErrorFields & { readonly applied: Applied },
  options?: { readonly cause?: unknown }
) => DistKvError
