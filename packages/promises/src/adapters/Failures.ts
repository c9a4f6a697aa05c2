/** Classifies and logs the failures that an adapter's library would hide. */
import { DistKvError } from "../api/DistKvError.ts"
import type { AdapterStore } from "./Opening.ts"
import { findSurroundings } from "./Surroundings.ts"

export type Warn = (effect: string, error: unknown) => void

const warningPauseMs = 60_000

export const hasCode = (error: unknown, ...codes: ReadonlyArray<DistKvError["code"]>): boolean =>
  error instanceof DistKvError && codes.includes(error.code)

/** Logs each effect and kind of error once a minute, so that an outage does not give a line for each call. */
export const makeWarn = (kv: AdapterStore, prefix: string): Warn => {
  const { now, warn } = findSurroundings(kv)
  const warnedAt = new Map<string, number>()
  return (effect, error) => {
    const kind = `${effect} ${error instanceof DistKvError ? error.code : (error as Error | null)?.name}`
    if (Math.abs(now() - (warnedAt.get(kind) ?? Infinity)) < warningPauseMs) return
    warnedAt.set(kind, now())
    warn(`${JSON.stringify(prefix)}: ${effect}: ${String(error)}`)
  }
}

/** The pause before another attempt. It does not keep the process alive. */
export const pause = (): Promise<void> => new Promise((resolve) => void setTimeout(resolve, 250).unref())
