/**
 * A collection's `update`, built on `modify`.
 *
 * The function of `modify` cannot wait. If the codec has to, the new value is prepared between two calls of `modify`,
 * and the second writes it only if the stored bytes are still the same.
 */
import { Effect, Exit, Predicate } from "effect"
import type { DistKv, EntryChange } from "../DistKv.ts"
import { DeadlineExceeded, InvalidRequest, KeyNotFound } from "../DistKvError.ts"
import type { Entry } from "../domain/Entry.ts"
import { checkOptions } from "../recipes/Arguments.ts"
import { now } from "../recipes/Store.ts"
import { checkTimeout } from "../requests/Checks.ts"
import { checkChanger, refuseAsyncChange } from "../requests/FunctionChecks.ts"
import { isSameBytes } from "../requests/Values.ts"
import { writeOptions } from "../requests/WriteChecks.ts"
import type { UpdateError, UpdateOptions, UpdateResult } from "./CollectionCalls.ts"
import type { DecodeFailed } from "./DecodeFailed.ts"
import type { Keyspace } from "./Keyspace.ts"
import { optionNames } from "./Options.ts"

/** The new value for the stored bytes `before`, which are null if the key is absent. */
interface Step<In> {
  readonly before: Uint8Array | null
  readonly next: Effect.Effect<{ readonly value: In; readonly bytes: Uint8Array }, DecodeFailed | InvalidRequest>
}

const isFor = <In>({ before }: Step<In>, entry: Entry | null): boolean =>
  before === null || entry === null ? before === entry : isSameBytes(before, entry.value)

/** Returns null if there is no value to start from. */
const takeStep = <A, In>(
  keys: Keyspace<A, In>,
  key: string,
  f: (value: A) => In,
  initial: A | undefined,
  entry: Entry | null
): Step<In> | null => {
  const change = (current: A): Step<In>["next"] => {
    const value = f(current)
    if (Predicate.isPromiseLike(value)) return Effect.fail(refuseAsyncChange("update"))
    return Effect.mapEager(keys.encode(key, value), (bytes) => ({ value, bytes }))
  }
  if (entry === null) return initial === undefined ? null : { before: null, next: change(initial) }
  return { before: entry.value, next: Effect.flatMapEager(keys.decode(entry), ({ value }) => change(value)) }
}

const late = (): Effect.Effect<never, DeadlineExceeded> =>
  Effect.fail(new DeadlineExceeded({ message: "the update's asynchronous schema took until the deadline" }))

export const update = Effect.fnUntraced(function*<A, In>(
  kv: Pick<DistKv["Service"], "modify">,
  keys: Keyspace<A, In>,
  key: string,
  f: (value: A) => In,
  options: UpdateOptions<A> = {}
): Effect.fn.Return<UpdateResult<In>, UpdateError | KeyNotFound> {
  const refusal = checkChanger("update", f)
  if (refusal !== null) return yield* refusal
  yield* checkOptions(options, optionNames.update)
  const { initial, lease, ttl } = options
  const { keepLease = lease === undefined && ttl === undefined } = options
  const total = checkTimeout(writeOptions.call, { timeout: options.timeout })
  if (total instanceof InvalidRequest) return yield* total
  const deadline = (yield* now) + total
  let prepared: Step<In> | null = null
  const decide = (entry: Entry | null): readonly [Step<In> | null, EntryChange] => {
    const step = prepared !== null && isFor(prepared, entry) ? prepared : takeStep(keys, key, f, initial, entry)
    const next = step?.next
    const isReady = Exit.isExit(next) && Exit.isSuccess(next)
    return [
      step,
      isReady ? { value: (next.value as { readonly bytes: Uint8Array }).bytes, keepLease, lease, ttl } : null
    ]
  }
  for (let timeout = total; timeout > 0; timeout = deadline - (yield* now)) {
    const { result: step, revision } = yield* kv.modify(keys.toFull(key), decide, { timeout })
    if (step === null) return yield* new KeyNotFound({ key: keys.toFull(key), revision })
    const { before, next } = step
    if (Exit.isExit(step.next)) return { value: (yield* next).value, revision }
    const ready = yield* Effect.timeoutOrElse(next, { duration: deadline - (yield* now), orElse: late })
    prepared = { before, next: Effect.succeed(ready) }
  }
  return yield* late()
})
