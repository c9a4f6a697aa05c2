/** The state of one circuit, and its transitions as pure functions. */
import { Duration, Schema } from "effect"
import { CircuitBreaker } from "effect/persistence"

export const Circuit = Schema.Struct({
  state: Schema.Literals(["Closed", "Open", "HalfOpen"]),
  /** An outcome counts only for the generation that has admitted its call. */
  generation: Schema.Finite,
  /** Closed: when `openings` is reset. Open: when a probe may start. HalfOpen: when the probe's lease ends. */
  until: Schema.Finite,
  openings: Schema.Int,
  lastOpenMs: Schema.Finite,
  /** The failures in a row. */
  streak: Schema.Int,
  /** The last outcomes for a rate, oldest first: `x` is a failure, and `.` a success. */
  outcomes: Schema.String
})
export type Circuit = typeof Circuit.Type

/** Without `next`, the call does not count as a use of the circuit. */
export type Step<A> = (circuit: Circuit | undefined, now: number) => { readonly answer: A; readonly next?: Circuit }

type Outcome = Parameters<CircuitBreaker.CircuitBreakerStore["Service"]["record"]>[0]
type Rejection = CircuitBreaker.CircuitOpen | CircuitBreaker.CircuitHalfOpen

/** JSON has no infinity. */
export const toFiniteMillis = (duration: Duration.Duration): number => Math.min(Duration.toMillis(duration), 2 ** 50)

const unused: Circuit = {
  state: "Closed",
  generation: 0,
  until: 0,
  openings: 0,
  lastOpenMs: 0,
  streak: 0,
  outcomes: ""
}

/** Generations follow the clock, so that a circuit that has expired does not give one out again. */
const enter = (circuit: Circuit, now: number, state: Circuit["state"], until: number): Circuit => {
  const generation = Math.max(circuit.generation + 1, Math.floor(now) * 1000)
  return { ...circuit, state, generation, until, streak: 0, outcomes: "" }
}

export const admit = (key: string, leaseMs: number): Step<CircuitBreaker.Admission | Rejection> => (stored, now) => {
  const circuit = stored ?? enter(unused, now, "Closed", 0)
  const { state, until } = circuit
  if (state === "Open" && now < until) {
    return { answer: new CircuitBreaker.CircuitOpen({ key, retryAfter: Duration.millis(until - now) }) }
  }
  if (state === "HalfOpen" && now < until) return { answer: new CircuitBreaker.CircuitHalfOpen({ key }) }
  const probe = state !== "Closed"
  const next = probe
    ? enter(circuit, now, "HalfOpen", now + leaseMs)
    : { ...circuit, openings: now < until ? circuit.openings : 0 }
  const transition = state === "Open" ? { key, from: state, to: "HalfOpen" } as const : undefined
  return { answer: { generation: next.generation, probe, consecutiveOpenings: next.openings, transition }, next }
}

/** Counts an outcome of a closed circuit. */
const count = (circuit: Circuit, policy: CircuitBreaker.TripPolicy, isFailure: boolean) => {
  const streak = isFailure ? circuit.streak + 1 : 0
  if (policy._tag === "Consecutive") return { next: { ...circuit, streak }, trips: streak >= policy.failures }
  const outcomes = (circuit.outcomes + (isFailure ? "x" : ".")).slice(-policy.size)
  const failures = outcomes.replaceAll(".", "").length
  const trips = outcomes.length >= policy.minimumCalls && failures > 0 && failures / outcomes.length >= policy.threshold
  return { next: { ...circuit, streak, outcomes }, trips }
}

export const record =
  ({ generation, key, openFor, outcome, tripPolicy }: Outcome): Step<CircuitBreaker.Transition | undefined> =>
  (circuit, now) => {
    if (circuit?.generation !== generation || circuit.state === "Open") return { answer: undefined }
    const from = circuit.state
    if (outcome === "Ignored") {
      return { answer: undefined, next: from === "Closed" ? circuit : enter(circuit, now, "HalfOpen", 0) }
    }
    if (from === "HalfOpen" && outcome === "Success") {
      return { answer: { key, from, to: "Closed" }, next: enter(circuit, now, "Closed", now + circuit.lastOpenMs) }
    }
    if (from === "Closed") {
      const { next, trips } = count(circuit, tripPolicy, outcome === "Failure")
      if (!trips) return { answer: undefined, next }
    }
    const opened = { ...circuit, openings: circuit.openings + 1, lastOpenMs: toFiniteMillis(openFor) }
    return {
      answer: { key, from, to: "Open", retryAfter: openFor, consecutiveOpenings: opened.openings },
      next: enter(opened, now, "Open", now + opened.lastOpenMs)
    }
  }

/** Extends a probe's lease. Returns false if the probe has lost it. */
export const renew = (generation: number, leaseMs: number): Step<boolean> => (circuit, now) =>
  circuit?.generation === generation ? { answer: true, next: { ...circuit, until: now + leaseMs } } : { answer: false }

export const describe = (key: string): Step<CircuitBreaker.State> => (circuit = unused, now) => {
  const { openings: consecutiveOpenings, state, until } = circuit
  if (state === "Closed") return { answer: { _tag: state, key } }
  if (state === "HalfOpen") return { answer: { _tag: state, key, probing: now < until, consecutiveOpenings } }
  return { answer: { _tag: state, key, retryAfter: Duration.millis(Math.max(0, until - now)), consecutiveOpenings } }
}
