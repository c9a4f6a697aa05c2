/** Executes a txn over several turns. Applying it then only makes the changes. */
import type { CommandOf } from "../../domain/Command.ts"
import type { KeyValueView } from "./KeyValue.ts"
import type { Prepared, PreparedSource } from "./Prepared.ts"
import { type FinishedTxn, TxnRun } from "./TxnRun.ts"

export class PreparedTxn implements Prepared {
  private readonly run: TxnRun
  private finished: FinishedTxn | null = null

  constructor(source: PreparedSource, txn: CommandOf<"GuardedTxn">) {
    const { compactRevision: readableFrom, revision } = source.counters
    this.run = new TxnRun(source, txn, { at: revision, revision, readableFrom, tables: source })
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
