/** Executes a txn over several turns. Applying it then only makes the changes. */
import { closesIndexKeys } from "../../domain/LogRules.ts"
import { type IndexSource, planWrites } from "../indexes/EntryPlan.ts"
import { type BeginPlan, concernsIndexes, withPlan } from "../indexes/Planning.ts"
import type { KeyValueView } from "./KeyValue.ts"
import type { Prepared, PreparedSource } from "./Prepared.ts"
import type { FinishedTxn, Running, TxnMode } from "./TxnRun.ts"

/** The changes of entries that follow from a txn. */
export const beginTxnPlan = (source: IndexSource, { changes, end, size }: FinishedTxn): ReturnType<BeginPlan> =>
  end._tag === "Executed" && concernsIndexes(source, changes) ? planWrites(source, changes, size) : null

export const prepareTxn = (source: PreparedSource, begin: (mode: TxnMode) => Running): Prepared =>
  withPlan(source, new PreparedTxn(source, begin), (view) => beginTxnPlan(source, view.txn!))

class PreparedTxn implements Prepared {
  private readonly run: Running
  private readonly source: PreparedSource
  private finished: FinishedTxn | null = null
  /** The number of changes whose expiry was read. */
  private prefetched = 0

  constructor(source: PreparedSource, begin: (mode: TxnMode) => Running) {
    const { compactRevision: readableFrom, revision } = source.counters
    this.source = source
    this.run = begin({
      at: revision,
      revision,
      readableFrom,
      tables: source,
      areIndexesClosed: closesIndexKeys(source.membership)
    })
  }

  get isDone(): boolean {
    return this.prefetched === this.finished?.changes.length
  }

  goOn(most: number): void {
    this.finished ??= this.run.goOn(most)
    if (this.finished === null) return
    const { finished: { changes }, source } = this
    if (source.ends.isEmpty) this.prefetched = changes.length
    while (this.prefetched < changes.length && source.work < most) {
      source.ends.prefetch(changes[this.prefetched++]!.before)
    }
  }

  shown({ eventAt, get, metadata, scan }: KeyValueView): KeyValueView {
    return { eventAt, get, metadata, scan, txn: this.finished ?? undefined }
  }
}
