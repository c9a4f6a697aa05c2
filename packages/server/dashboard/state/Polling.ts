/** Repeated requests. Unlike a stream, they occupy none of the six connections that all tabs share. */
import { useEffect, useMemo, useState } from "preact/hooks"
import { Store, useStore } from "./Store.ts"

export const isVisible: Store<boolean> = new Store(!document.hidden)
document.addEventListener("visibilitychange", () => isVisible.set(!document.hidden))

/** Counts this page's own writes. After each, everything on display is loaded again at once. */
export const writes: Store<number> = new Store(0)

export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

export interface Loaded<A> {
  /** The last result. It stays after a failure. */
  readonly value?: A | undefined
  readonly error?: Error | undefined
}

/** For a text that says there is nothing. After a failed load, the last result no longer shows that. */
export const unlessFailed = <A>({ error }: Loaded<unknown>, emptyText: A): A | null =>
  error === undefined ? emptyText : null

/**
 * Loads a value, and again every `everyMs` while the page is visible; less often if loading is slow. If `everyMs` is
 * null, only a failed load is repeated. A change of `inputs` discards the value.
 */
export const usePolled = <A>(
  load: (signal: AbortSignal, last: A | undefined) => Promise<A>,
  everyMs: number | null,
  inputs: ReadonlyArray<unknown>
): Loaded<A> => {
  const store = useMemo(() => new Store<Loaded<A>>({}), inputs)
  const [visible, written] = [useStore(isVisible), useStore(writes)]
  useEffect(() => {
    const stop = new AbortController()
    const poll = async () => {
      while (!stop.signal.aborted) {
        const began = performance.now()
        const last = store.value.value
        const loaded: Loaded<A> = await load(stop.signal, last)
          .then((value) => ({ value }), (error: Error) => ({ value: last, error }))
        if (stop.signal.aborted) return
        if (loaded.value !== last || loaded.error !== store.value.error) store.set(loaded)
        if (loaded.error !== undefined) await sleep(2000)
        else if (everyMs === null) return
        else await sleep(Math.max(everyMs, Math.min(10_000, 4 * (performance.now() - began))))
      }
    }
    if (visible) void poll()
    return () => stop.abort()
  }, [store, visible, written])
  return useStore(store)
}

export interface Action {
  readonly isBusy: boolean
  readonly error: Error | undefined
  /** Does nothing while an earlier action is running. */
  readonly run: (action: () => Promise<void> | void) => void
}

/** Runs what the user asked for, and keeps its error for display. */
export const useAction = (): Action => {
  const [{ error, isBusy }, set] = useState<{ isBusy: boolean; error?: Error }>({ isBusy: false })
  const run: Action["run"] = (action) => {
    if (isBusy) return
    set({ isBusy: true })
    Promise.resolve().then(action).then(() => set({ isBusy: false }), (error: Error) => set({ isBusy: false, error }))
  }
  return { isBusy, error, run }
}
