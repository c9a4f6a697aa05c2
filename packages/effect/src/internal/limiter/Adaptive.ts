/**
 * The adaptive limit, which learns a server's rate from its 429 responses:
 *
 *     inactive ─429→ cooldown ─time→ learning ─429→ learned ─429→ cooldown
 *
 * The epoch rises when learning begins and ends, so that responses to earlier requests do not count.
 */
import { Duration, Schema } from "effect"
import type { RateLimiter } from "effect/persistence"
import type { Expiring } from "../Expiring.ts"
import type { OptionsOf, Step } from "./Step.ts"

const { Finite, Int, Literal, Struct } = Schema

const Cooldown = Struct({ phase: Literal("cooldown"), epoch: Int, until: Finite })
/** `taken` counts the tokens from the time `since` on. */
const counted = { epoch: Int, since: Finite, taken: Finite }
const Learning = Struct({ phase: Literal("learning"), ...counted })
/** The server accepts `limit` tokens in `windowMs`. */
const Learned = Struct({ phase: Literal("learned"), ...counted, limit: Finite, windowMs: Finite })

export const Adaptive = Schema.Union([Cooldown, Learning, Learned])
export type Adaptive = typeof Adaptive.Type

/** As in Effect's stores, a phase is remembered for a minute after its time, and a wait lasts an hour at most. */
const rememberedMs = 60_000
const maxWaitMs = 3_600_000

const bounded = (ms: number): number => ms > 0 ? Math.min(ms, maxWaitMs) : 1

const answerOf = ({ epoch, phase }: Adaptive, delayMs = 0): RateLimiter.AdaptiveConsumeResult => ({
  delay: Duration.millis(Math.max(0, delayMs)),
  epoch,
  phase
})

export const adaptiveConsume: Step<OptionsOf<"adaptiveConsume">, Adaptive, RateLimiter.AdaptiveConsumeResult> = (
  { fallbackWindow, tokens },
  state,
  now
) => {
  if (state === undefined) return { answer: { delay: Duration.zero, epoch: 0, phase: "inactive" } }
  const { expires, value } = state
  switch (value.phase) {
    case "cooldown": {
      if (now < value.until) return { answer: answerOf(value, value.until - now) }
      const learning: Adaptive = { phase: "learning", epoch: value.epoch + 1, since: now, taken: tokens }
      const end = now + Duration.toMillis(fallbackWindow)
      return { answer: answerOf(learning), next: { expires: end + rememberedMs, value: learning } }
    }
    case "learning":
      return { answer: answerOf(value), next: { expires, value: { ...value, taken: value.taken + tokens } } }
    case "learned": {
      const { limit, windowMs } = value
      const isPaidOff = value.since + value.taken * windowMs / limit <= now
      const since = isPaidOff ? now : value.since
      const taken = isPaidOff ? tokens : value.taken + tokens
      // The call waits for the window that its last token falls into.
      const start = since + Math.floor((taken - 1) / limit) * windowMs
      return { answer: answerOf(value, start - now), next: { expires, value: { ...value, since, taken } } }
    }
  }
}

/** A 429 response with `Retry-After`. */
interface Refusal {
  readonly epoch: number
  readonly tokens: number
  readonly retryAfter: Duration.Duration
}

const afterRefusal = (
  { epoch, retryAfter, tokens }: Refusal,
  before: Adaptive | undefined,
  now: number
): Expiring<Adaptive> => {
  const retryAt = now + bounded(Duration.toMillis(retryAfter))
  if (before?.phase === "learning" && before.taken > tokens) {
    const { since } = before
    const limit = before.taken - tokens
    const windowMs = bounded(retryAt - since)
    return {
      expires: now + windowMs + rememberedMs,
      value: { phase: "learned", epoch: epoch + 1, since, taken: limit, limit, windowMs }
    }
  }
  const until = before?.phase === "cooldown" ? Math.max(before.until, retryAt) : retryAt
  return { expires: until + rememberedMs, value: { phase: "cooldown", epoch, until } }
}

export const adaptiveRefusal: Step<Refusal, Adaptive, void> = (refusal, state, now) =>
  refusal.epoch === (state?.value.epoch ?? 0)
    ? { answer: undefined, next: afterRefusal(refusal, state?.value, now) }
    : { answer: undefined }
