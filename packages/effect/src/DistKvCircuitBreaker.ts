/**
 * Effect's `CircuitBreaker`, with circuits that all processes share. Each key has one small entry, changed with
 * `modify`. Calls that leave it as it is, such as the successes of a healthy circuit, cost only shared reads.
 */
import { DistKv, type Entry, type EntryChange } from "@distkv/core"
import { withCallsOutside } from "@distkv/core/internal"
import { Duration, Effect, Equal, Layer, Result } from "effect"
import { CircuitBreaker } from "effect/persistence"
import { admit, Circuit, describe, record, renew, type Step, toFiniteMillis } from "./internal/breaker/Circuit.ts"
import { expiringCodec } from "./internal/Expiring.ts"
import { type PrefixOption, segment } from "./internal/Keys.ts"

/** The options of the circuits' store. */
export interface Options extends PrefixOption {
  /** Another call becomes the probe this long after the probe's process was lost. Default: 10 s. */
  readonly probeLease?: Duration.Input | undefined
  /** A circuit that is not used for this time, or up to a sixteenth longer, starts anew. Default: 1 hour. */
  readonly idleTimeToLive?: Duration.Input | undefined
}

type Answer<A> = Effect.Effect<A, CircuitBreaker.CircuitBreakerError>

const codec = expiringCodec(Circuit)
const renewalsPerLease = 3
/** An entry lives longer by this share of the idle time, so that not every use has to extend it. */
const idleSlack = 1 / 16

const failure = (problem: string) => (cause: { readonly message: string }): CircuitBreaker.CircuitBreakerError =>
  new CircuitBreaker.CircuitBreakerError({
    reason: new CircuitBreaker.CircuitBreakerStoreError({ message: `${problem}: ${cause.message}`, cause })
  })

const readMillis = (input: Duration.Input): number => Math.max(1, toFiniteMillis(Duration.fromInputUnsafe(input)))

const decide = <A>(
  step: Step<A>,
  idleMs: number,
  entry: Entry | null,
  now: number
): readonly [Answer<A>, EntryChange] => {
  const stored = codec.decode(entry, now)
  if (Result.isFailure(stored)) {
    const problem = `${JSON.stringify(entry?.key)} is not a circuit; delete it or use another prefix`
    return [Effect.fail(failure(problem)(stored.failure)), null]
  }
  const { expires = 0, value: circuit } = stored.success ?? {}
  const { answer, next } = step(circuit, now)
  if (next === undefined) return [Effect.succeed(answer), null]
  const needed = Math.max(now, next.state === "Closed" ? 0 : next.until) + idleMs
  if (expires >= needed && Equal.equals(next, circuit)) return [Effect.succeed(answer), null]
  const change = codec.encode({ expires: needed + idleSlack * idleMs, value: next }, now)
  return Result.isSuccess(change)
    ? [Effect.succeed(answer), change.success]
    : [Effect.fail(failure("cannot encode the circuit")(change.failure)), null]
}

const makeStore = (
  kv: DistKv["Service"],
  { idleTimeToLive = "1 hour", prefix = "circuitbreaker/", probeLease = "10 seconds" }: Options
): CircuitBreaker.CircuitBreakerStore["Service"] => {
  const [idleMs, leaseMs] = [readMillis(idleTimeToLive), readMillis(probeLease)]

  const run = <A>(action: string, key: string, step: Step<A>): Answer<A> =>
    Effect.clockWith((clock) =>
      kv.modify(prefix + segment(key), (entry) => decide(step, idleMs, entry, clock.currentTimeMillisUnsafe())).pipe(
        Effect.mapError(failure(`cannot ${action}`)),
        Effect.flatMap(({ result }) => result)
      )
    )

  const keepProbing = (key: string, generation: number) =>
    run("renew the lease of a circuit's probe", key, renew(generation, leaseMs)).pipe(
      Effect.catch(({ message }) => Effect.as(Effect.logWarning(message), true)),
      Effect.delay(leaseMs / renewalsPerLease),
      Effect.repeat({ while: (isHeld) => isHeld }),
      Effect.interruptible,
      Effect.forkScoped
    )

  return {
    admit: Effect.fnUntraced(function*(key) {
      const answer = yield* run("admit a call to the circuit", key, admit(key, leaseMs))
      if ("_tag" in answer) return yield* new CircuitBreaker.CircuitBreakerError({ reason: answer })
      if (answer.probe) yield* keepProbing(key, answer.generation)
      return answer
    }),
    record: (outcome) => run("record an outcome of the circuit", outcome.key, record(outcome)),
    state: (key) => run("read the circuit", key, describe(key))
  }
}

/** Provides the `CircuitBreakerStore`, for any number of breakers. Default prefix: `circuitbreaker/`. */
export const layerStore = (options: Options = {}): Layer.Layer<CircuitBreaker.CircuitBreakerStore, never, DistKv> =>
  Layer.effect(CircuitBreaker.CircuitBreakerStore, Effect.map(DistKv, (kv) => withCallsOutside(makeStore(kv, options))))

/** Provides the `CircuitBreaker`. It takes the options of `CircuitBreaker.layer`, and those of the store. */
export const layer = (
  options: Options & Parameters<typeof CircuitBreaker.layer>[0]
): Layer.Layer<CircuitBreaker.CircuitBreaker, never, DistKv> =>
  Layer.provide(CircuitBreaker.layer(options), layerStore(options))
