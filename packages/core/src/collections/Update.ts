/**
 * A collection's `update`, built on `modify`.
 *
 * The function of `modify` cannot wait. If the codec has to, the function returns the work as `Pending`, and is called
 * again afterwards. It then writes the prepared value only if the stored bytes are still the same.
 */
import { Effect, Exit, Predicate } from "effect"
import type { DistKv, EntryChange } from "../DistKv.ts"
import { DeadlineExceeded, InvalidRequest, KeyNotFound } from "../DistKvError.ts"
import type { Entry } from "../domain/Entry.ts"
import { checkOptions } from "../recipes/Arguments.ts"
import { Pending } from "../recipes/SharedChange.ts"
import { now } from "../recipes/Store.ts"
import { checkTimeout } from "../requests/Checks.ts"
import { checkChanger, refuseAsyncChange } from "../requests/FunctionChecks.ts"
import { isSameBytes, owned } from "../requests/Values.ts"
import { writeOptions } from "../requests/WriteChecks.ts"
import type { Replaced } from "./Codec.ts"
import type { UpdateError, UpdateOptions, UpdateResult } from "./CollectionCalls.ts"
import { copyValue } from "./Copy.ts"
import type { DecodeFailed } from "./DecodeFailed.ts"
import { removeMarks } from "./fields/Marks.ts"
import type { Keyspace } from "./Keyspace.ts"
import { optionNames } from "./Options.ts"

interface Next<In> {
  readonly value: In
  readonly bytes: Uint8Array
}

type Refusal = DecodeFailed | InvalidRequest

/** The new value for the stored bytes `before`, which are null if the key is absent. */
interface Step<In> {
  readonly before: Uint8Array | null
  next: Exit.Exit<Next<In>, Refusal> | Pending
}

const isFor = <In>({ before }: Step<In>, entry: Entry | null): boolean =>
  before === null || entry === null ? before === entry : isSameBytes(before, entry.value)

const makeStep = <In>(before: Uint8Array | null, next: Effect.Effect<Next<In>, Refusal>): Step<In> => {
  const step: Step<In> = {
    before,
    next: Exit.isExit(next)
      ? next as Exit.Exit<Next<In>, Refusal>
      : new Pending(Effect.map(Effect.exit(next), (exit) => void (step.next = exit)))
  }
  return step
}

/** Returns null if there is no value to start from. */
const takeStep = <A, In>(
  keys: Keyspace<A, In>,
  key: string,
  f: (value: A) => In,
  initial: A | undefined,
  entry: Entry | null
): Step<In> | null => {
  const change = (current: A, replaced: Replaced<A>): Effect.Effect<Next<In>, Refusal> => {
    const value = f(current)
    if (Predicate.isPromiseLike(value)) return Effect.fail(refuseAsyncChange("update"))
    return Effect.mapEager(keys.encode(key, value, replaced), (bytes) => {
      if ("bytes" in replaced && replaced.reading?.baseline?.objects.size) removeMarks(value)
      return { value, bytes }
    })
  }
  // The function may change its argument and be called again, so it gets a copy.
  if (entry === null) return initial === undefined ? null : makeStep(null, change(copyValue(initial), { initial }))
  const bytes = entry.value
  return makeStep(
    bytes,
    Effect.flatMapEager(
      keys.decode(owned(entry)),
      ({ value }) => Effect.flatMapEager(keys.show(bytes, value), (replaced) => change(value, replaced))
    )
  )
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
  const decide = (entry: Entry | null): readonly [Step<In>["next"] | null, EntryChange] => {
    prepared = prepared !== null && isFor(prepared, entry) ? prepared : takeStep(keys, key, f, initial, entry)
    const next = prepared?.next ?? null
    const isReady = next !== null && !(next instanceof Pending) && Exit.isSuccess(next)
    return [next, isReady ? { value: next.value.bytes, keepLease, lease, ttl } : null]
  }
  for (let timeout = total; timeout > 0; timeout = deadline - (yield* now)) {
    const { result: next, revision } = yield* kv.modify(keys.toFull(key), decide, { timeout })
    if (next === null) return yield* new KeyNotFound({ key: keys.toFull(key), revision })
    if (!(next instanceof Pending)) {
      const { value } = yield* next
      return { value, revision }
    }
    // A user's own `modify` returns the work like any other result.
    yield* Effect.timeoutOrElse(next.work, { duration: deadline - (yield* now), orElse: late })
  }
  return yield* late()
})
