/** A collection's `set`, `update` and `delete`. Each keeps its place among the writes to its key while it waits. */
import { Effect, Exit } from "effect"
import type { CallOptions, DistKv } from "../DistKv.ts"
import { DeadlineExceeded, type InvalidRequest, type ReadError } from "../DistKvError.ts"
import { capture } from "../domain/calls/Capture.ts"
import { checkOptions } from "../recipes/Arguments.ts"
import { now } from "../recipes/Store.ts"
import { capturing } from "../requests/CapturedCalls.ts"
import { CallOrder } from "../requests/order/CallOrder.ts"
import { toFootprint } from "../requests/order/OrderedWrites.ts"
import type { CollectionCalls } from "./CollectionCalls.ts"
import { copyValue } from "./Copy.ts"
import type { Keyspace } from "./Keyspace.ts"
import { optionNames } from "./Options.ts"
import { update } from "./Update.ts"

type Writes<A, In> = Pick<CollectionCalls<A, In>, "set" | "update" | "delete">

const late = (): Effect.Effect<never, DeadlineExceeded> =>
  Effect.fail(new DeadlineExceeded({ message: "the asynchronous schema took until the deadline; nothing was written" }))

const met = Effect.succeed(true)

export const makeWrites = <A, In>(kv: DistKv["Service"], keys: Keyspace<A, In>): Writes<A, In> => {
  const { indexes } = keys
  const order = CallOrder.of(kv)
  const isWritable = indexes?.isMet ?? met

  const setEncoded = (
    key: string,
    encoded: Effect.Effect<Uint8Array, InvalidRequest>,
    options: CallOptions | undefined
  ) =>
    Exit.isExit(encoded) && Exit.isFailure(encoded) ? encoded : Effect.flatMap(isWritable, (isReady) => {
      let bytes = Exit.isExit(encoded) && Exit.isSuccess(encoded) ? encoded.value as Uint8Array : null
      if (isReady && bytes !== null) return kv.set(key, bytes, options)
      const prepare = Effect.fnUntraced(function*(duration: number): Effect.fn.Return<void, ReadError> {
        const deadline = (yield* now) + duration
        bytes ??= yield* Effect.timeoutOrElse(encoded, { duration, orElse: late })
        if (indexes !== null) yield* indexes.awaitMet(deadline - (yield* now))
      })
      return order.run({
        findKeys: () => toFootprint([key]),
        options,
        prepare,
        begin: (rest) => kv.set(key, bytes!, rest)
      })
    })

  return {
    set: ((key, value, given) => {
      const [options, encoded] = [capture(given), keys.encode(key, value)]
      const checked = options === undefined
        ? Effect.void
        : Effect.flatMapEager(checkOptions(options, optionNames.set), () => keys.checkLease(options))
      return Effect.flatMapEager(checked, () => setEncoded(keys.toFull(key), encoded, options))
    }) as Writes<A, In>["set"],
    update: ((key, f, given) => {
      const initial = copyValue(given?.initial)
      const options = initial === undefined ? capture(given) : { ...capture(given), initial }
      const begin = (rest: typeof options) => update(kv, keys, key, f, rest)
      const findKeys = () => toFootprint([keys.toFull(key)])
      return Effect.flatMap(
        Effect.flatMapEager(keys.checkLease(options), () => isWritable),
        (isReady) =>
          isReady ? begin(options) : order.run({ isModify: true, findKeys, options, prepare: indexes!.awaitMet, begin })
      )
    }) as Writes<A, In>["update"],
    // A delete adds no entry, and must work on a full disk, where the filling pauses. So it waits for no index.
    delete: capturing((key, options) =>
      checkOptions(options, optionNames.delete).pipe(
        Effect.andThen(indexes?.declare ?? Effect.void),
        Effect.flatMap(() => kv.delete(keys.toFull(key), options))
      )
    )
  }
}
