export const MiB: number = 1024 * 1024

/** The longest key, value or argument. */
export const maxStringBytes: number = 64 * MiB

/** A command with a longer reply fails, and its effects are discarded. */
export const maxReplyBytes: number = 256 * MiB

/** One command, transaction or script may write as much as `maxMemory`, or this if that is less. */
export const minChangeLimitBytes: number = 256 * MiB

export const defaultTimeLimitMs = 5000

export const maxLuaBytes: number = 256 * MiB

/** A program that writes its values into its scripts would otherwise fill the memory with them. */
export const maxLoadedScriptBytes: number = 16 * MiB

/** The memory for the subscriptions and watched keys of one client, and of all. */
export const maxClientNameBytes: number = 64 * MiB
export const maxNameBytes: number = 256 * MiB
/** What each of them counts beside its name. */
export const nameOverheadBytes = 256

/** The longest inline command. Longer errors and statuses are cut. */
export const maxLineBytes: number = 64 * 1024

/** What one request may contain. */
export interface RequestLimits {
  readonly arguments: number
  readonly argumentBytes: number
  /** All arguments together. */
  readonly bytes: number
}

export const requestLimits: RequestLimits = { arguments: 1024 * 1024, argumentBytes: maxStringBytes, bytes: 128 * MiB }

/** Enough for `AUTH` and `HELLO`. */
export const limitsBeforeLogin: RequestLimits = { arguments: 10, argumentBytes: 16 * 1024, bytes: 64 * 1024 }

/** Names a limit in an error or a log line. */
export const formatSize = (bytes: number): string =>
  bytes >= MiB ? `${Number((bytes / MiB).toFixed(2))} MiB` : `${bytes} bytes`

/** Ends a whole command, transaction or script, and discards its effects. A script cannot catch it. */
export class LimitExceeded extends Error {}
