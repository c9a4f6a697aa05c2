/** State that outlives components. */
import { useLayoutEffect, useReducer } from "preact/hooks"

export class Store<A> {
  readonly #listeners = new Set<() => void>()
  #value: A

  constructor(value: A) {
    this.#value = value
  }

  get value(): A {
    return this.#value
  }

  set(value: A): void {
    if (value === this.#value) return
    this.#value = value
    for (const listener of this.#listeners) listener()
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }
}

/** The value of a store. The component renders again when it changes. */
export const useStore = <A>(store: Store<A>): A => {
  const [, render] = useReducer<number, void>((renders) => renders + 1, 0)
  useLayoutEffect(() => store.subscribe(render), [store])
  return store.value
}
