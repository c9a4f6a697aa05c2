/** Warns of a mistake in the function of a transaction: once for each store and line of the caller's code. */
import { Context, Effect } from "effect"

/** The stack of a call. V8 formats it only when it is read. */
export interface CallSite {
  readonly stack?: unknown
}

/** The stack below the running call of `callee`. */
export const captureCallSite = (callee: (...args: never) => unknown): CallSite => {
  const site = {}
  const errors = Error as { readonly captureStackTrace?: (target: object, callee: unknown) => void }
  errors.captureStackTrace?.(site, callee)
  return site
}

/** The frames of the runtime, of libraries, and of the wrapper for traces. */
const foreignFrame = /\bnode:|[\\/]node_modules[\\/]|CallSpans/

const findLine = (site: CallSite | undefined): string | undefined =>
  typeof site?.stack === "string"
    ? site.stack.split("\n").find((line) => /:\d+:\d+\)?$/.test(line) && !foreignFrame.test(line))?.trim()
    : undefined

/** Lets `explore` see the warnings. Those with the same `place` are about the same mistake. */
export const SlipObserver: Context.Reference<(place: string, message: string) => void> = Context.Reference(
  "distkv/SlipObserver",
  { defaultValue: (): (place: string, message: string) => void => () => {} }
)

const maxPlaces = 100

const placesByStore = new WeakMap<object, Set<string>>()

/** `what` continues the sentence "a transaction …", and quotes a key. */
export const warnOfSlip = (
  store: object,
  what: string,
  advice: string,
  site: CallSite | undefined
): Effect.Effect<void> => {
  const places = placesByStore.get(store) ?? new Set()
  if (places.size >= maxPlaces) return Effect.void
  const line = findLine(site)
  // Without a line, the first word of the key stands for the place.
  const place = `${advice} ${line ?? /"[a-z]*/i.exec(what)?.[0]}`
  if (places.has(place)) return Effect.void
  placesByStore.set(store, places.add(place))
  const message = `a transaction ${what}. ${advice}.${line === undefined ? "" : ` The call is ${line}`}`
  return Effect.andThen(SlipObserver.useSync((observe) => observe(place, message)), Effect.logWarning(message))
}
