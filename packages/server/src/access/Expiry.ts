/** Warns of credentials that expire soon, since their clients would all fail at one moment. */
import type { Access } from "@distkv/core/internal"
import { Clock, Effect } from "effect"

type Tokens = Pick<Access["known"], "all">

export const dayMs = 86_400_000

const checkIntervalMs = 60_000
/** The most tokens that one warning names. */
const maxNamed = 10

/** True from 14 days before a credential's end on, or from the last sixth of a shorter life. */
export const expiresSoon = (beginMs: number, endMs: number, nowMs: number): boolean =>
  endMs - nowMs <= Math.min(14 * dayMs, (endMs - beginMs) / 6)

export interface ExpiringToken {
  readonly name: string
  readonly expiresAt: number
  readonly isSoon: boolean
}

/** The valid tokens that have an end, the earliest first. */
export const listExpiringTokens = (tokens: Tokens | undefined, nowMs: number): ReadonlyArray<ExpiringToken> =>
  (tokens?.all() ?? []).flatMap(({ createdAt, expiresAt, name }) =>
    expiresAt === null || expiresAt <= nowMs
      ? []
      : [{ name, expiresAt, isSoon: expiresSoon(createdAt, expiresAt, nowMs) }]
  ).sort((a, b) => a.expiresAt - b.expiresAt)

/** Warns of each token once it expires soon, and then daily, until it is interrupted. */
export const warnOfExpiringTokens = Effect.fnUntraced(function*(tokens: Tokens): Effect.fn.Return<never> {
  const warnedAtMs = new Map<string, number>()
  while (true) {
    yield* Effect.sleep(checkIntervalMs)
    const nowMs = yield* Clock.currentTimeMillis
    for (const [name, atMs] of warnedAtMs) if (nowMs - atMs >= dayMs) warnedAtMs.delete(name)
    const due = listExpiringTokens(tokens, nowMs).filter(({ isSoon, name }) => isSoon && !warnedAtMs.has(name))
    if (due.length === 0) continue
    for (const { name } of due) warnedAtMs.set(name, nowMs)
    const named = due.slice(0, maxNamed).map(({ expiresAt, name }) => `${name} on ${new Date(expiresAt).toISOString()}`)
    const more = due.length > maxNamed ? `, and ${due.length - maxNamed} more` : ""
    yield* Effect.logWarning(
      `these tokens expire soon: ${named.join(", ")}${more}. Give their clients new tokens, and revoke these`
    )
  }
})
