/** Executes a txn over several turns. Applying it then only makes the changes. */
import type { KeyValueView } from "./KeyValue.ts"
import type { Prepared, PreparedSource } from "./Prepared.ts"
import type { FinishedTxn, Running, TxnMode } from "./TxnRun.ts"

export class PreparedTxn implements Prepared {
  private readonly run: Running
  private finished: FinishedTxn | null = null

  constructor(source: PreparedSource, begin: (mode: TxnMode) => Running) {
    const { compactRevision: readableFrom, revision } = source.counters
    this.run = begin({ at: revision, revision, readableFrom, tables: source })
  }

  get isDone(): boolean {
    return this.finished !== null
  }

  goOn(most: number): void {
    this.finished ??= this.run.goOn(most)
  }

  shown({ eventAt, get, metadata, scan }: KeyValueView): KeyValueView {
    return { eventAt, get, metadata, scan, txn: this.finished ?? undefined }
  }
}
