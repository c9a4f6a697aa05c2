/** Another user of the store, who holds a lock, takes a second one every second, writes often, and never retries. */
import { setTimeout as sleep } from "node:timers/promises"
import type { Store } from "./Stores.ts"

const pauseMs = 100

export interface Observations {
  readonly longestMs: number
  readonly problems: ReadonlyArray<string>
}

/** Returns a function that waits for the next write's end, and tells what has happened since its last call. */
export const startBystander = async (store: Store, timeout?: number): Promise<() => Promise<Observations>> => {
  const problems: Array<string> = []
  let longestMs = 0
  let written = Promise.withResolvers<void>()
  const lock = await store.lock(`bystander-${process.pid}`)
  void lock.lost.then(() => problems.push("the bystander has lost its lock"))

  const writeForever = async (): Promise<void> => {
    for (let count = 0;; count++) {
      // A write counts from when it is due, because an embedded node that blocks the thread also delays its start.
      const dueAt = performance.now() + pauseMs
      await sleep(pauseMs)
      await store.set("bystander", String(count), { timeout })
        .catch((error: unknown) => problems.push(`a write of the bystander failed: ${String(error)}`))
      longestMs = Math.max(longestMs, performance.now() - dueAt)
      written.resolve()
      written = Promise.withResolvers()
    }
  }
  const lockForever = async (): Promise<void> => {
    while (true) {
      await sleep(10 * pauseMs)
      await store.lockAndRelease(`brief-${process.pid}`, { timeout })
        .catch((error: unknown) => problems.push(`a brief lock of the bystander failed: ${String(error)}`))
    }
  }
  void writeForever()
  void lockForever()

  return async () => {
    await written.promise
    if (await store.get(lock.key, { timeout: "60s" }) === null) problems.push("the bystander's lock is not stored")
    const observations = { longestMs, problems: problems.splice(0) }
    longestMs = 0
    return observations
  }
}
