/** The store that `open({ memory: true })` returns. */
import type { DistKv } from "./DistKv.ts"
import type { Abortable, Duration } from "./Keys.ts"

/** A store in memory. It has all calls of `DistKv`, and tests can skip its time. */
export interface MemoryDistKv extends DistKv {
  /**
   * Skips time, and resolves when all that was due has happened: keys have expired, leases that nobody keeps alive have
   * ended, and waits for locks have timed out. What is held stays held. `Date` and the timers of your code do not move.
   *
   * @example
   * ```ts
   * await using store = await open({ memory: true })
   * await store.set("session", "ann", { ttl: "30s" })
   * await store.advanceTime("31s")
   * console.log(await store.get("session")) // => null
   * ```
   */
  readonly advanceTime: (duration: Duration, options?: Abortable) => Promise<void>
}
