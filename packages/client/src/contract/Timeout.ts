/** Durations in requests: the deadline of a call, and the interval of progress. */
import { InvalidRequest } from "@distkv/core/internal/contract"
import { Result } from "effect"

/** The longest deadline of a call, in milliseconds. */
export const maxTimeoutMs = 60_000

const units: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000 }

const invalid = (message: string) => Result.fail(new InvalidRequest({ message }))

/** A duration like `250ms`, `2.5s` or `1m`, in milliseconds: more than 0, at most `maxMs`. */
const durationOf = (name: string, text: string, maxMs: number): Result.Result<number, InvalidRequest> => {
  const match = /^([0-9]{1,9}(?:\.[0-9]{1,9})?)(ms|s|m)$/.exec(text)
  if (match === null) return invalid(`${name} must be a duration like 250ms, 5s or 1m`)
  const ms = Math.ceil(Number(match[1]) * (units[match[2] ?? ""] ?? 0))
  return ms >= 1 && ms <= maxMs
    ? Result.succeed(ms)
    : invalid(`${name} must be more than 0 and at most ${maxMs / 1000}s`)
}

/** The deadline of a call: at most 60 s. */
export const parseTimeoutText = (text: string): Result.Result<number, InvalidRequest> =>
  durationOf("timeout", text, maxTimeoutMs)

/** The interval of a watch's progress: at most an hour. */
export const parseProgressText = (text: string): Result.Result<number, InvalidRequest> =>
  durationOf("progress", text, 3_600_000)
