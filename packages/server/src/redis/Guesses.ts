/**
 * Slows down the guessing of `redis.password`. Each wrong password adds to a debt of its source, which time pays off.
 * A login waits for that debt even if its password is right, since a guesser would otherwise take silence for a no.
 */

/** A source that sends one guess after another gets an answer this often. */
const costMs = 100
/** The debt that causes no wait, so that a few mistakes cost nothing. */
const freeMs = 1000
/** The longest wait. A guesser can share its address with the service, and must not lock that out. */
const maxWaitMs = 5000
/** Further sources share one debt. */
const maxSources = 10_000

/** A machine can choose any IPv6 address with the first 64 bits of its network. */
export const nameSource = (address: string): string => {
  const plain = address.replace(/^::ffff:(?=\d+\.)|%.*/g, "")
  if (!plain.includes(":")) return plain
  const [left = [], right = []] = plain.split("::").map((half) => half.split(":").filter((group) => group !== ""))
  const zeros = Array.from({ length: 8 - left.length - right.length }, () => "0")
  return `${[...left, ...zeros, ...right].slice(0, 4).join(":")}::/64`
}

export class Guesses {
  /** When each source's debt is paid, in the order of their last guesses. */
  readonly #paidAt = new Map<string, number>()

  /** Counts a login, and returns how long its answer must wait. That does not depend on `isWrong`. */
  count(source: string, isWrong: boolean, nowMs: number): number {
    for (const [oldest, paidAt] of this.#paidAt) {
      if (paidAt > nowMs) break
      this.#paidAt.delete(oldest)
    }
    const key = this.#paidAt.size < maxSources || this.#paidAt.has(source) ? source : ""
    const debtMs = Math.max(0, (this.#paidAt.get(key) ?? nowMs) - nowMs)
    if (isWrong) {
      this.#paidAt.delete(key)
      this.#paidAt.set(key, nowMs + Math.min(debtMs + costMs, freeMs + maxWaitMs))
    }
    return Math.max(0, debtMs - freeMs)
  }
}
