/** Lets an adapter take the Promise of `open` or `connect`, which CommonJS cannot await at its top level. */
import type { DistKv } from "../api/DistKv.ts"
import { DistKvError } from "../api/DistKvError.ts"
import { findSurroundings, type Surroundings, surroundingsKey } from "./Surroundings.ts"

/** The calls that adapters make. */
const promiseCalls = ["get", "set", "delete", "deleteRange", "list", "modify", "increment", "txn"] as const
const streamCalls = ["entries", "watch"] as const

export type AdapterStore = Pick<DistKv, (typeof promiseCalls | typeof streamCalls)[number]>

/** The default timeout of a call. A start may wait for other replicas without end, and requests must not pile up. */
const longestWaitMs = 5000

class Opening {
  #store: AdapterStore | undefined
  #failure: { readonly error: unknown } | undefined
  readonly #waiting = new Set<() => void>()
  /** Work that the store's `close` must wait for, once there is a store. */
  readonly #delays = new Set<Promise<void>>()
  #own: Surroundings = findSurroundings({})

  constructor(call: string, opened: Promise<AdapterStore>) {
    void opened.then((store) => {
      this.#store = store
      this.#own = findSurroundings(store)
      this.#delays.forEach((work) => this.#own.delayClose(work))
      this.#wake()
    }, (error: unknown) => {
      this.#failure = { error }
      // With this handler, Node no longer reports the rejection.
      this.#own.warn(`the store of ${call} could not be opened: ${String(error)}`)
      this.#wake()
    })
  }

  readonly surroundings: Surroundings = {
    now: () => this.#own.now(),
    sleep: (ms) => this.#own.sleep(ms),
    awaitNextTurn: () => this.#own.awaitNextTurn(),
    warn: (message) => this.#own.warn(message),
    delayClose: (work) => {
      if (this.#store !== undefined) return this.#own.delayClose(work)
      this.#delays.add(work)
      void work.then(() => this.#delays.delete(work))
    }
  }

  /** Waiting calls begin in their order, and before any later one. */
  use<A>(call: (store: AdapterStore) => A | Promise<A>): Promise<A> {
    const begin = async (): Promise<A> => {
      if (this.#store === undefined) throw this.#failure?.error
      return await call(this.#store)
    }
    if (this.#store !== undefined || this.#failure !== undefined) return begin()
    return new Promise((resolve, reject) => {
      const resume = (): void => {
        clearTimeout(timer)
        resolve(begin())
      }
      const timer = setTimeout(() => {
        this.#waiting.delete(resume)
        const message = "the store is not open yet: its log says what it waits for"
        reject(new DistKvError(message, { code: "DeadlineExceeded", applied: "no" }))
      }, longestWaitMs)
      this.#waiting.add(resume)
    })
  }

  #wake(): void {
    for (const resume of this.#waiting) resume()
    this.#waiting.clear()
  }
}

/** A store whose calls belong to no transaction, although a function of one may use the adapter. */
export const moveOutside = (store: DistKv): AdapterStore => {
  const forward = (name: keyof AdapterStore) => (...args: ReadonlyArray<unknown>): unknown =>
    store.outsideTransaction(() => Reflect.apply(store[name], store, args))
  return Object.fromEntries([
    ...[...promiseCalls, ...streamCalls].map((name) => [name, forward(name)]),
    [surroundingsKey, findSurroundings(store)]
  ]) as AdapterStore
}

/** A store whose calls wait until it is open. If that fails, they fail with its error. */
export const deferCalls = (call: string, opened: Promise<AdapterStore>): AdapterStore => {
  const opening = new Opening(call, opened)
  const forward = (name: keyof AdapterStore) => (...args: ReadonlyArray<unknown>): Promise<unknown> =>
    opening.use((store) => Reflect.apply(store[name], store, args))
  const forwardStream = (name: keyof AdapterStore) =>
    async function*(...args: ReadonlyArray<unknown>): AsyncGenerator {
      yield* await forward(name)(...args) as AsyncIterable<unknown>
    }
  return Object.fromEntries([
    ...promiseCalls.map((name) => [name, forward(name)]),
    ...streamCalls.map((name) => [name, forwardStream(name)]),
    [surroundingsKey, opening.surroundings]
  ]) as AdapterStore
}
