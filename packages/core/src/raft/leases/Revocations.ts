/** The revocations of leases that are in a leader's log, but not yet in its state. */
import { commandKind } from "../../domain/Command.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { kindOf } from "../../formats/RecordHeader.ts"
import { decodeCommand } from "../../store/Commands.ts"
import type { NodeState } from "../roles/NodeState.ts"

/** For each lease, the last unapplied entry that may revoke it, or 0. Entries that have left the memory all may. */
export const revocationsIn = ({ log, machine }: NodeState): (id: LeaseId) => number => {
  const found = new Map<LeaseId, number>()
  let unread = 0
  for (let index = machine.applied + 1; index <= log.last; index++) {
    const record = log.entryAt(index as LogIndex)?.record
    if (record === undefined) unread = index
    else if (kindOf(record) === commandKind.EndLease) {
      const command = decodeCommand(record)
      if (command._tag === "EndLease" && !command.expired) found.set(command.lease, index)
    }
  }
  return (id) => found.get(id) ?? unread
}
