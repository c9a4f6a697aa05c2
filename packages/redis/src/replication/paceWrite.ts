import { Effect } from "effect"
import type { RunnerStats } from "../execution/Runner.ts"

/** Reads wait too, so no pause is longer than this. */
const longestPauseMs = 500

/** Pauses after so many bytes while memory runs short. The garbage of the node's thread is collected meanwhile. */
export const paceWrite = (bytes: number, stats: RunnerStats | null): Effect.Effect<void> => {
  const pauseMs = Math.min(bytes / (stats?.bytesPerMs ?? Infinity), longestPauseMs)
  return pauseMs < 1 ? Effect.void : Effect.sleep(pauseMs)
}
