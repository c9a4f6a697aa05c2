/**
 * Executes a nested txn: it finds the sides that the forks take, and then runs their operations as one plain txn.
 *
 * Invariant: its work is bounded. Its guards look at `maxTxnEntries` keys and `maxTxnBytes` of values at most, and its
 * path has the limits of a branch. Otherwise it is refused, on every replica alike.
 */
import { type NestedGuard, sideAfter, trunk } from "../../../domain/calls/NestedTxn.ts"
import { type CommandOf, maxTxnOperations } from "../../../domain/Command.ts"
import type { Revision } from "../../../domain/Position.ts"
import { conflictIn, maxTxnBytes, maxTxnEntries } from "../../../domain/Txn.ts"
import type { RangeSource } from "../../keys/RangeAt.ts"
import { evaluateGuard } from "../TxnGuards.ts"
import { type FinishedTxn, type Running, type TxnMode, TxnRun } from "../TxnRun.ts"
import { TxnView } from "../TxnView.ts"

export class NestedRun implements Running {
  readonly at: Revision
  private readonly source: RangeSource
  private readonly view: TxnView
  private readonly steps: Generator<void, FinishedTxn>
  private finished: FinishedTxn | null = null
  /** What the guards have looked at. */
  private entries = 0
  private bytes = 0

  constructor(source: RangeSource, txn: CommandOf<"NestedTxn">, mode: TxnMode) {
    this.at = mode.at
    this.source = source
    this.view = new TxnView(source, mode.at, mode.tables)
    this.steps = this.execute(txn, mode)
  }

  goOn(most: number): FinishedTxn | null {
    this.view.most = most
    return this.finished ??= this.steps.next().value ?? null
  }

  private *execute({ forks, steps }: CommandOf<"NestedTxn">, mode: TxnMode): Generator<void, FinishedTxn> {
    const refuse = (limit: number): FinishedTxn => ({
      end: { _tag: "TooManyEntries", revision: mode.revision, limit },
      changes: []
    })
    const taken = new Set([trunk])
    for (const [place, { guards, side }] of forks.entries()) {
      if (taken.has(side)) taken.add(sideAfter(place, yield* this.allHold(guards)))
      if (this.exceeded !== null) return refuse(this.exceeded)
    }
    const whenHeld = steps.filter(({ side }) => taken.has(side)).map(({ operation }) => operation)
    if (whenHeld.length > maxTxnOperations || conflictIn(whenHeld) !== null) return refuse(maxTxnOperations)
    const run = new TxnRun(this.source, { _tag: "GuardedTxn", guards: [], whenHeld, otherwise: [] }, mode)
    let finished: FinishedTxn | null
    while ((finished = run.goOn(this.view.most)) === null) yield
    const { changes, end } = finished
    return end._tag === "Executed" ? { ...finished, end: { ...end, succeeded: changes.length > 0, taken } } : finished
  }

  /** The limit that the guards have exceeded. */
  private get exceeded(): number | null {
    return this.entries > maxTxnEntries ? maxTxnEntries : this.bytes > maxTxnBytes ? maxTxnBytes : null
  }

  private *allHold(guards: ReadonlyArray<NestedGuard>): Generator<void, boolean> {
    const look = (bytes: number): boolean => {
      this.entries++
      this.bytes += bytes
      return this.exceeded === null
    }
    for (const guard of guards) {
      if (this.source.work >= this.view.most) yield
      if (!(yield* evaluateGuard(this.view, guard, look))) return false
    }
    return true
  }
}
