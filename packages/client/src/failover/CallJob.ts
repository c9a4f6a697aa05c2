/**
 * The job of one call. It is a class for the garbage collector's sake. If a burst outlives a collection, V8 allocates
 * all later objects of the same literal in the old generation. There, a finished job keeps its whole call alive.
 */
import type { Footprint } from "@distkv/core/internal/contract"
import type { LoadGroup } from "../calls/Kinds.ts"
import type { Job, Kind } from "../choice/Job.ts"

export interface Demands {
  readonly kind: Kind
  readonly needsLeader: boolean
  readonly timeoutMs: number
  readonly footprint?: Footprint | undefined
  readonly readsPast?: boolean | undefined
  readonly group?: LoadGroup | undefined
}

export class CallJob<L> implements Job<L> {
  readonly kind: Kind
  readonly needsLeader: boolean
  readonly timeoutMs: number
  readonly footprint: Footprint | undefined
  readonly readsPast: boolean | undefined
  readonly group: LoadGroup | undefined
  readonly asksAll: boolean = false
  readonly send: Job<L>["send"]
  readonly done: Job<L>["done"]
  readonly trace: Job<L>["trace"]

  constructor(demands: Demands, send: Job<L>["send"], done: Job<L>["done"], trace?: Job<L>["trace"]) {
    this.kind = demands.kind
    this.needsLeader = demands.needsLeader
    this.timeoutMs = demands.timeoutMs
    this.footprint = demands.footprint
    this.readsPast = demands.readsPast
    this.group = demands.group
    this.send = send
    this.done = done
    this.trace = trace
  }
}
