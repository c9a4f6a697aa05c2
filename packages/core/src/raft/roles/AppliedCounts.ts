/** Counts transactions and expiries as this node applies them, including those that it replays at its start. */
import { commandKind, type Outcome } from "../../domain/Command.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import { decodeCommand } from "../../store/Commands.ts"

export class AppliedCounts {
  txnsSucceeded = 0
  txnsFailed = 0
  leasesExpired = 0
  ttlKeysExpired = 0

  add({ kind, record }: LogEntry, outcome: Outcome): void {
    if (kind === commandKind.GuardedTxn && outcome._tag === "TxnDone") {
      if (outcome.succeeded) this.txnsSucceeded++
      else this.txnsFailed++
    } else if (kind === commandKind.NestedTxn && outcome._tag === "TxnDone") {
      this.txnsSucceeded++
    } else if (kind === commandKind.AdvanceClock && outcome._tag === "Deleted") {
      this.ttlKeysExpired += outcome.deleted
    } else if (kind === commandKind.EndLease && outcome._tag === "Deleted") {
      const command = decodeCommand(record)
      if (command._tag === "EndLease" && command.expired) this.leasesExpired++
    }
  }
}
