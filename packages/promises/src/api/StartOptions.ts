/** The options that `open` and `connect` share. */
import type { Duration } from "./Keys.ts"
import type { Tracer } from "./Tracer.ts"

/** The severity of a log entry. */
export type LogLevel = "debug" | "info" | "warn" | "error"

/** One line of the log. */
export interface LogEntry {
  readonly level: LogLevel
  readonly message: string
  /** Further facts, such as `node`. */
  readonly fields: Readonly<Record<string, unknown>>
}

/** The options that `open` and `connect` share. */
export interface StartOptions {
  /** Ends the start with the error `Aborted`. It has no effect after that. */
  readonly signal?: AbortSignal | undefined
  /** Resolve only when the store can serve. Default: true for `open`, false for `connect`. */
  readonly awaitReady?: boolean | undefined
  /** The limit of that wait, after which the start fails with `NoLeader` and the reason. Default: no limit. */
  readonly timeout?: Duration | undefined
  /** On SIGTERM and SIGINT, finish the running jobs, and hand over votes, leadership and locks. Default: true. */
  readonly signals?: boolean | undefined
  /** How long running jobs may continue after such a signal, before they are aborted. Default: 20 s. */
  readonly shutdownTimeout?: Duration | undefined
  /** The holder that the entries of locks name, for `distkv locks` and the dashboard. Default: this process. */
  readonly holder?: {
    /** The name of its machine. */
    readonly host?: string | undefined
    /** The id of its process. */
    readonly pid?: number | undefined
  } | undefined
  /** Receives the log. Default: each message is a line on standard error. */
  readonly log?: ((entry: LogEntry) => void) | undefined
  /** The least severity that is logged. Default: `warn`; with `log`, `info`. */
  readonly logLevel?: LogLevel | "none" | undefined
  /** An OpenTelemetry tracer. Each call then has a span below the active one. Default: no spans. */
  readonly tracer?: Tracer | undefined
}
