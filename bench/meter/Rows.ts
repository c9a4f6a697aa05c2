/** The rows of the meter. */

export interface Row {
  /** The number of steps that are counted. */
  readonly steps: number
  /** The time from one step to the next, which decides how much periodic work a step includes. */
  readonly everyMs: number
  /** The calls in one step. Default: 1. */
  readonly calls?: number
  /** The row leaves work behind, which counts too: the followers apply its writes, and all make a checkpoint. */
  readonly writes?: true
  /** What the nodes must serve. They start sooner without it. */
  readonly needs?: "redis" | "http"
}

const loneReads: Row = { steps: 300, everyMs: 2 }
const loneWrites: Row = { steps: 300, everyMs: 3, writes: true }
const largeReads: Row = { steps: 80, everyMs: 2 }
const largeWrites: Row = { steps: 80, everyMs: 5, writes: true }
const manyReads: Row = { steps: 60, everyMs: 4, calls: 64 }
const manyWrites: Row = { steps: 60, everyMs: 6, calls: 64, writes: true }
const jobs: Row = { steps: 60, everyMs: 20, writes: true }

const table = {
  "get": { ...loneReads, needs: "redis" },
  "get-follower": { ...loneReads, needs: "redis" },
  "set": { ...loneWrites, needs: "redis" },
  "gets-64": { ...manyReads, needs: "redis" },
  "sets-64": { ...manyWrites, needs: "redis" },
  "get-50k": { ...largeReads, needs: "redis" },
  "set-50k": { ...largeWrites, needs: "redis" },
  "job": { ...jobs, steps: 40, needs: "redis" },
  "kv.get": loneReads,
  "kv.set": loneWrites,
  "kv.sets-64": manyWrites,
  "kv.get-50k": largeReads,
  "kv.set-50k": largeWrites,
  "kv.queue": jobs,
  "client.get": { ...loneReads, steps: 150, needs: "http" },
  "client.set": { ...loneWrites, steps: 150, needs: "http" },
  "client.gets-64": { ...manyReads, needs: "http" },
  "client.sets-64": { ...manyWrites, needs: "http" },
  "http.get": { ...loneReads, steps: 150, needs: "http" },
  "http.set": { ...loneWrites, steps: 150, needs: "http" },
  // A whole minute, since releases up to 0.6.0 greet their peers once in that time.
  "idle": { steps: 60, everyMs: 1000, needs: "redis" }
} satisfies Record<string, Row>

export type RowName = keyof typeof table
export const rows: Readonly<Record<RowName, Row>> = table
export const rowNames = Object.keys(table) as ReadonlyArray<RowName>
