import { lacksDescriptors } from "@distkv/files/internal"
import { setTimeout as sleep } from "node:timers/promises"

const pauseMs = 50

/** Repeats `run`, for at most `limitMs`, while it fails because the host has used up the descriptors. */
export const awaitDescriptors = async (run: () => Promise<void>, limitMs: number): Promise<void> => {
  for (let waitedMs = 0;; waitedMs += pauseMs) {
    try {
      return await run()
    } catch (cause) {
      if (!lacksDescriptors(cause) || waitedMs >= limitMs) throw cause
    }
    await sleep(pauseMs)
  }
}
