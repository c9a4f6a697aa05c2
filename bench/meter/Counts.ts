/** What the meter counts, and the cost that follows from it. */
import type { RowName } from "./Rows.ts"

export const events = ["instructions", "coldCode", "coldData", "syscalls"] as const
export type Counts = Record<(typeof events)[number], number>

/** About the microseconds for each event. A lone call runs much code once, so cold cache lines matter to it. */
const weights: Counts = { instructions: 0.0002, coldCode: 0.015, coldData: 0.015, syscalls: 3 }

export const computeCost = (counts: Counts): number =>
  events.reduce((sum, event) => sum + weights[event] * counts[event], 0)

/** Costs by a group and a function, with a tab between them. */
export type Costs = Record<string, number>

/** All figures are for one call, job or idle second. */
export interface RowCounts extends Counts {
  /** How often the main event loop has polled. */
  readonly polls: number
  /** The groups are source files. Native code counts for the JavaScript before it, and inlined code for its caller. */
  readonly sources: Costs
  /** The same cost once more. The groups are the kinds of machine code that ran, such as the garbage collector. */
  readonly kinds: Costs
}

export interface Result {
  /** What was counted. */
  readonly subject: string
  /** Counts are exactly comparable only if this is equal: Node, the processor, the meter's code and the rows. */
  readonly conditions: string
  readonly rows: Partial<Record<RowName, RowCounts>>
}

/** Precedes the files of that thread. It stands alone if a build has no source map for the thread. */
export const redisThread = "(Redis' thread)"
