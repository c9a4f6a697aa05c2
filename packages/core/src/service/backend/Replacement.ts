/**
 * Lets calls wait while an outdated node is replaced by an empty one in the same process. Whoever replaces it calls
 * `enter` with each stage: `stopped`, `started` and `serving`, and in the end `over`.
 *
 * Invariant: a call is repeated only if the old node has refused it, so that it had no effect. Waiting calls go on in
 * the order in which they were made, and before later ones.
 */
import { type Clock, Duration, Effect } from "effect"
import type { CallOptions } from "../../DistKv.ts"
import { InvalidRequest, isStorageFailed, NoLeader } from "../../DistKvError.ts"
import { refusalText } from "../../domain/Identity.ts"
import { monotonicMs } from "../../domain/Milliseconds.ts"
import { isOutdated } from "../../node/OutdatedData.ts"
import { checkTimeout } from "../../requests/Checks.ts"

/** A node that has `started` is empty, and has no cluster yet. After `over`, no further node comes. */
export type Stage = "serving" | "stopped" | "started" | "over"

export interface Call {
  readonly number: number
  /** Milliseconds, monotonic. */
  readonly began: number
  readonly timeout: CallOptions["timeout"]
  /** False for a call that a node without a cluster serves. */
  readonly needsCluster: boolean
  /** The node that it goes to, counted from 0. */
  node: number
}

export interface Failure {
  readonly _tag: string
  readonly message: string
}

const onlyTimeout: ReadonlySet<string> = new Set(["timeout"])

const notReady = "this node's data is outdated, and the new node that takes its place was not ready in time"

export class Replacement {
  private readonly clock: Clock.Clock
  private readonly replacesRolledBack: boolean
  private readonly waiting = new Map<Call, () => void>()
  private stage: Stage = "serving"
  private node = 0
  private calls = 0
  private isReleasing = false

  /** `replacesRolledBack` is false for a node that stays if its cluster refuses it as an older copy. */
  constructor(clock: Clock.Clock, replacesRolledBack: boolean) {
    this.clock = clock
    this.replacesRolledBack = replacesRolledBack
  }

  enter(stage: Stage): void {
    if (this.stage === "over") return
    this.stage = stage
    if (stage === "stopped") this.node++
    this.isReleasing = true
    // A call that goes on may end at once, and its caller's next one then waits behind the others.
    for (let due = this.listDue(); due.length > 0; due = this.listDue()) {
      for (const call of due) {
        const resume = this.waiting.get(call)
        this.waiting.delete(call)
        resume?.()
      }
    }
    this.isReleasing = false
  }

  begin(timeout: CallOptions["timeout"], needsCluster = true): Call {
    return { number: this.calls++, began: monotonicMs(this.clock), timeout, needsCluster, node: this.node }
  }

  mustWait(call: Call): boolean {
    return this.isReleasing || !this.isDue(call)
  }

  /** True if the error only says that the call's node is being replaced. The call is then for the next node. */
  passOn(call: Call, error: Failure): boolean {
    // A node's thread may end before it has told why. If no new node follows, the stage becomes `over`.
    const isRefusal = error._tag === "Shutdown" || (isStorageFailed(error) && isOutdated(error)) ||
      (this.replacesRolledBack && error._tag === "NoLeader" && error.message === refusalText.rolledBack)
    if (!isRefusal || this.stage === "over") return false
    call.node++
    return true
  }

  /** Waits until the call may go on. Returns the milliseconds that are left of its timeout. */
  wait(call: Call): Effect.Effect<number, InvalidRequest | NoLeader> {
    const timeout = checkTimeout(onlyTimeout, { timeout: call.timeout })
    if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
    const left = () => Math.max(1, call.began + timeout - monotonicMs(this.clock))
    const due = Effect.callback<void>((resume) => {
      if (!this.mustWait(call)) return resume(Effect.void)
      this.waiting.set(call, () => resume(Effect.void))
      return Effect.sync(() => this.waiting.delete(call))
    })
    const late = Effect.flatMap(
      Effect.suspend(() => this.clock.sleep(Duration.millis(left()))),
      () => Effect.fail(new NoLeader({ message: notReady }))
    )
    return Effect.map(Effect.raceFirst(due, late), () => {
      call.node = this.node
      return left()
    })
  }

  private isDue({ needsCluster, node }: Call): boolean {
    const { stage } = this
    return stage === "over" || (node <= this.node && (stage === "serving" || (stage === "started" && !needsCluster)))
  }

  private listDue(): ReadonlyArray<Call> {
    return [...this.waiting.keys()].filter((call) => this.isDue(call)).sort((a, b) => a.number - b.number)
  }
}
