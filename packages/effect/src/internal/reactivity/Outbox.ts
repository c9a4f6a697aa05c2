/**
 * Sends invalidations in the background, because `Reactivity.invalidate` cannot fail and should not wait out an outage.
 * Those that gather during a write share the next one. A notice that is sent twice only reruns queries twice.
 */
import type { DistKv, ServiceError } from "@distkv/core"
import { untilAvailable } from "@distkv/core/internal"
import { Effect, Latch, type Scope } from "effect"
import { encodeKeys, encodeNotice, everything, type Keys } from "./Notice.ts"

/** More waiting keys than this are replaced by `everything`. */
const maxBytes = 256 * 1024

const report = ({ message }: ServiceError): Effect.Effect<void> =>
  Effect.logError(`cannot invalidate the queries of other processes: ${message}`)

/** Returns a function that adds invalidations. Closing the scope makes a last attempt to send what is left. */
export const makeOutbox = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  key: string,
  sender: string
): Effect.fn.Return<(invalidations: ReadonlyArray<Keys>) => void, never, Scope.Scope> {
  const filled = Latch.makeUnsafe()
  let waiting = new Set<string>()
  let bytes = 0
  let sending: ReadonlyArray<string> = []

  /** Also includes the keys of a write that was interrupted. */
  const nextNotice = (): string => {
    sending = bytes > maxBytes ? [encodeKeys([everything])] : [...sending, ...waiting]
    waiting = new Set()
    bytes = 0
    filled.closeUnsafe()
    return encodeNotice(sender, sending)
  }
  yield* Effect.addFinalizer(() =>
    sending.length + waiting.size === 0 ? Effect.void : Effect.catch(kv.set(key, nextNotice()), report)
  )
  yield* filled.await.pipe(
    Effect.flatMap(() => untilAvailable(kv, kv.set(key, nextNotice()))),
    Effect.catch(report),
    Effect.andThen(Effect.sync(() => void (sending = []))),
    Effect.forever,
    Effect.forkScoped
  )
  return (invalidations) => {
    for (const encoded of invalidations.map(encodeKeys)) {
      if (bytes > maxBytes || waiting.has(encoded)) continue
      waiting.add(encoded)
      bytes += Buffer.byteLength(encoded) + 1
    }
    if (waiting.size > 0) filled.openUnsafe()
  }
})
