/**
 * The counters of a random run. On each node, a client makes several increments at once. Their keys begin with `n/`.
 *
 * I110: a counter returns no value twice within a window, each value is a part of the write at its revision, and no
 * call is counted twice, or although it was refused.
 */
import { Counter, type IncrementResult } from "@distkv/core"
import { Effect } from "effect"
import { type Moment, StoreMoments } from "./clients/StoreMoments.ts"
import type { Prng } from "./world/Prng.ts"
import type { SimCluster } from "./world/SimCluster.ts"
import type { SimNode } from "./world/SimNode.ts"

interface Tally {
  readonly key: string
  readonly window: number | undefined
  /** The sum of all calls that were not refused. */
  offered: number
  readonly answers: Array<IncrementResult & { readonly by: number }>
}

/** True if the write that left this value began at 0. */
const beginsWindow = ({ made }: Moment, value: number): boolean =>
  made?.command._tag === "GuardedTxn"
    ? made.command.whenHeld.some((operation) => operation._tag === "Set" && operation.increment?.by === value)
    : made?.command._tag === "Put" && made.command.ttl !== undefined

export class CounterLoad {
  private readonly cluster: SimCluster
  private readonly isLoaded: () => boolean
  private readonly tallies: ReadonlyArray<Tally> = [undefined, 150, 2000].map((window) => ({
    key: `n/${window ?? "total"}`,
    window,
    offered: 0,
    answers: []
  }))

  constructor(cluster: SimCluster, isLoaded: () => boolean) {
    this.cluster = cluster
    this.isLoaded = isLoaded
  }

  /** Starts the clients of a node that has just started. */
  start(node: SimNode, random: Prng): void {
    for (const tally of this.tallies) {
      const call = Effect.suspend(() => {
        const by = random.int(1, 3)
        tally.offered += by
        return Effect.match(Counter.increment(tally.key, { by, window: tally.window, timeout: 2000 }), {
          onSuccess: (result) => tally.answers.push({ ...result, by }),
          onFailure: ({ applied }) => tally.offered -= applied === "unknown" ? 0 : by
        })
      })
      node.fork(Effect.forever(Effect.suspend(() =>
        Effect.andThen(
          Effect.replicateEffect(call, this.isLoaded() ? random.int(1, 4) : 0, { concurrency: "unbounded" }),
          Effect.sleep(random.exponential(300))
        )
      )))
    }
  }

  /** Waits until the last calls and windows have ended, and checks all answers. */
  judge(): void {
    const { cluster, tallies } = this
    cluster.run(5000)
    const model = new StoreMoments(cluster.view.applied.commands)
    cluster.until("the end of all windows (I110)", () => {
      model.goOn()
      return tallies.every(({ key, window }) => window === undefined || !model.present.entries.has(key))
    }, 60_000)
    for (const tally of tallies) this.check(tally, model.moments)
  }

  private check({ answers, key, offered, window }: Tally, moments: ReadonlyArray<Moment>): void {
    const { view: { coverage }, world } = this.cluster
    /** By revision, the numbers that its write has counted, and that no answer has claimed yet. */
    const unclaimed = new Map<number, Set<number>>()
    let counted = 0
    for (const [revision, moment] of Object.entries(moments)) {
      if (!moment.changed.includes(key) || !moment.entries.has(key)) continue
      const value = Number(moment.entries.get(key)!.value)
      const before = Number(moments[Number(revision) - 1]?.entries.get(key)?.value ?? 0)
      const from = beginsWindow(moment, value) ? 0 : before
      if (from < before) coverage.happened("window ended before its sweep")
      if (value <= from) world.violate("I110", `${key} went from ${from} to ${value} at ${revision}`)
      unclaimed.set(Number(revision), new Set(Array.from({ length: value - from }, (_, i) => value - i)))
      counted += value - from
    }
    if (counted > offered) world.violate("I110", `${key} has counted ${counted} for calls of ${offered}`)
    for (const { by, endsInMs, revision, value } of answers) {
      const isOwn = Array.from({ length: by }, (_, i) => unclaimed.get(revision)?.delete(value - i)).every(Boolean)
      const isInWindow = window === undefined ? endsInMs === null : endsInMs !== null && endsInMs <= window
      if (isOwn && isInWindow) coverage.happened("increment answered")
      else world.violate("I110", `${key} + ${by} returned ${value} at ${revision}, ending in ${endsInMs}`)
    }
  }
}
