/** Types and checks for both suites of store laws. */
import { type LogId, type StartError, StorageFailed } from "@distkv/core"
import type { Scope } from "effect"
import { Effect, Predicate, Schema } from "effect"
import { crc32 } from "node:zlib"

/**
 * Gives the laws access to an implementation. `open` opens the store with the data from its last close. It is closed
 * with the scope, and never open twice at the same time.
 */
export interface StoreHarness<Store, Place> {
  readonly open: Effect.Effect<Store, StartError, Scope.Scope>
  /** Flips bits of the data at `place` while the store is closed; null if that is not possible. */
  readonly damage: ((place: Place) => Effect.Effect<void, unknown>) | null
  /**
   * For a log that belongs to a state: moves the state to this entry while the log is open, because a log may only drop
   * entries that the state contains.
   */
  readonly cover?: (last: LogId) => Effect.Effect<void, unknown>
}

/** One law. `check` needs a new store, and fails if the law is violated. */
export interface StoreLaw<Store, Place> {
  readonly name: string
  readonly check: (harness: StoreHarness<Store, Place>) => Effect.Effect<void, unknown>
}

/** A law was violated. */
export class LawBroken extends Schema.TaggedError<LawBroken>()("LawBroken", { message: Schema.String }) {}

/** A value as text, with all kinds of byte arrays in hexadecimal. Long ones are shown by their start and checksum. */
const show = (value: unknown, sortsFields = false): string =>
  JSON.stringify(value, (_, part: unknown) => {
    if (part instanceof Uint8Array) return hex(part)
    // A Buffer converts itself to this form before the replacer is called.
    if (isBufferJson(part)) return hex(Uint8Array.from(part.data))
    if (part instanceof Map) return [...part]
    return sortsFields && Predicate.isObject(part) ? Object.fromEntries(Object.entries(part).sort(byName)) : part
  }) ?? "undefined"

const byName = ([a]: [string, unknown], [b]: [string, unknown]): number => a < b ? -1 : 1

const hex = (bytes: Uint8Array): string => {
  const digits = Array.from(bytes.subarray(0, 64), (byte) => byte.toString(16).padStart(2, "0")).join("")
  return `${bytes.length} bytes ${digits}${bytes.length > 64 ? `… checksum ${crc32(bytes)}` : ""}`
}

const isBufferJson = (part: unknown): part is { readonly data: ReadonlyArray<number> } =>
  typeof part === "object" && part !== null && "type" in part && part.type === "Buffer" && "data" in part &&
  Array.isArray(part.data)

const shorten = (text: string): string =>
  text.length > 600 ? `${text.slice(0, 600)}… (${text.length} characters)` : text

/** Fails unless both values have the same content. The order of their fields does not matter. */
export const expectEqual = Effect.fnUntraced(
  function*(what: string, actual: unknown, expected: unknown): Effect.fn.Return<void, LawBroken> {
    const [found, wanted] = [show(actual), show(expected)]
    if (found !== wanted && show(actual, true) !== show(expected, true)) {
      return yield* new LawBroken({ message: `${what}: expected ${shorten(wanted)}, found ${shorten(found)}` })
    }
  }
)

/** Fails unless `effect` fails with `StorageFailed`. */
export const expectStorageFailed = Effect.fnUntraced(
  function*<A, E>(what: string, effect: Effect.Effect<A, E>): Effect.fn.Return<void, LawBroken | E> {
    const outcome = yield* effect.pipe(
      Effect.map((value) => `succeeded with ${shorten(show(value))}`),
      Effect.catch((error) => error instanceof StorageFailed ? Effect.succeed(null) : Effect.fail(error))
    )
    if (outcome !== null) return yield* new LawBroken({ message: `${what}: expected StorageFailed, but it ${outcome}` })
  }
)

/** Converts a synchronous read to an effect, with thrown errors as failures. */
export const reading = <A>(read: () => A): Effect.Effect<A, unknown> => Effect.try({ try: read, catch: (e) => e })

/** Pseudo-random numbers from 0 to `below` - 1, determined by the seed. */
export const draws = (seed: number) => {
  let state = seed >>> 0
  return (below: number): number => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * below)
  }
}
