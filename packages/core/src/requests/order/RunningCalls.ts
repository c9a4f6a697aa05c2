/** Counts the calls that are under way for each key, so that another one can wait for their end. */
import { Deferred, Effect } from "effect"

interface Calls {
  count: number
  ended: Deferred.Deferred<void> | null
}

export class RunningCalls {
  readonly #byKey = new Map<string, Calls>()

  get isEmpty(): boolean {
    return this.#byKey.size === 0
  }

  has(key: string): boolean {
    return this.#byKey.has(key)
  }

  find(isOne: (key: string) => boolean): string | undefined {
    for (const key of this.#byKey.keys()) if (typeof key === "string" && isOne(key)) return key
    return undefined
  }

  /** For a key that has calls. */
  awaitEnd(key: string): Effect.Effect<void> {
    return Deferred.await(this.#byKey.get(key)!.ended ??= Deferred.makeUnsafe())
  }

  /** The result is for one run. */
  note<A, E>(key: string, call: Effect.Effect<A, E>): Effect.Effect<A, E> {
    let isBegun = false
    const begun = Effect.suspend(() => {
      isBegun = true
      this.begin(key)
      return call
    })
    return Effect.onExitPrimitive(begun, () => {
      if (isBegun) this.end(key)
      return undefined
    })
  }

  begin(key: string): void {
    const calls = this.#byKey.get(key)
    if (calls === undefined) this.#byKey.set(key, { count: 1, ended: null })
    else calls.count++
  }

  end(key: string): void {
    const calls = this.#byKey.get(key)!
    if (--calls.count > 0) return
    this.#byKey.delete(key)
    if (calls.ended !== null) Deferred.doneUnsafe(calls.ended, Effect.void)
  }
}
