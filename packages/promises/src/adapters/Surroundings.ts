/** The clock, the log and the closing of a store, which its public calls do not offer. */

export interface Surroundings {
  /** The wall clock, with all that `advanceTime` has skipped. */
  readonly now: () => number
  /** These two go on under a test's fake timers, as the store does. `advanceTime` ends a sleep. */
  readonly sleep: (ms: number) => Promise<void>
  readonly awaitNextTurn: () => Promise<void>
  readonly warn: (message: string) => void
  /** The store's `close` waits for this work, within its timeout, before it refuses calls. It must not reject. */
  readonly delayClose: (work: Promise<void>) => void
}

/** The adapters are a bundle of their own, so the symbol is a global one. */
export const surroundingsKey: symbol = Symbol.for("distkv.surroundings")

/** For an application's own wrapper of a store. */
const plain: Surroundings = {
  now: () => Date.now(),
  sleep: (ms) => new Promise((resolve) => void setTimeout(resolve, ms)),
  // A faked `setImmediate` would hold up every request.
  awaitNextTurn: () => Promise.resolve(),
  warn: (message) => process.emitWarning(message),
  delayClose: () => undefined
}

export const findSurroundings = (kv: object): Surroundings => Reflect.get(kv, surroundingsKey) ?? plain
