/**
 * The part of a command's work that is done before it is applied, over as many turns as that takes. No command is
 * applied in between.
 */
import type { Command, CommandOf } from "../../domain/Command.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { RangeSource } from "../keys/RangeAt.ts"
import type { LeaseTables } from "../tables/Attachment.ts"
import type { KeyValueView, StoreCounters } from "./KeyValue.ts"
import { type FinishedTxn, TxnRun } from "./TxnRun.ts"

export interface Prepared {
  /** The command's place in the log. */
  readonly index: LogIndex
  /** The command, if it was kept so that it is decoded only once. */
  readonly command?: Command
  readonly isDone: boolean
  /** Continues until the machine's `work` has reached `most`, or all is done. */
  goOn(most: number): void
  /** The state as the command sees it, with what was prepared. */
  shown(view: KeyValueView): KeyValueView
}

export class PreparedTxn implements Prepared {
  readonly index: LogIndex
  readonly command: Command
  private readonly run: TxnRun
  private finished: FinishedTxn | null = null

  constructor(
    source: RangeSource & LeaseTables,
    counters: StoreCounters,
    index: LogIndex,
    txn: CommandOf<"GuardedTxn">
  ) {
    const { compactRevision: readableFrom, revision } = counters
    this.index = index
    this.command = txn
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
