/** Passes an administrative request to the part of a leader that handles it. */
import type { NodeId } from "../../domain/Identity.ts"
import type { LeaseKeeper, LeaseRequest } from "../leases/LeaseKeeper.ts"
import type { LeadershipTransfer } from "../membership/LeadershipTransfer.ts"
import type { MembershipChanges } from "../membership/MembershipChanges.ts"
import type { Reporting } from "../membership/Reporting.ts"
import type { Administer } from "./NodeMessage.ts"

interface Handlers {
  readonly changes: MembershipChanges
  readonly leases: LeaseKeeper
  readonly reporting: Reporting
  readonly transfer: LeadershipTransfer
}

/** Returns true if held writes may go on. */
export const administer = (leader: NodeId, request: Administer, handlers: Handlers): boolean => {
  const { changes, leases, reporting, transfer } = handlers
  const { command } = request
  switch (command._tag) {
    case "Transfer":
      return transfer.order(request, command.to)
    case "RemoveMember":
    case "DemoteMember":
      if (command.id === leader) return changes.leave(request, command, transfer)
      changes.ask(request, command)
      return false
    case "Report":
      request.done({ _tag: "Reported", report: reporting.report() })
      return false
    case "LeaseTimes":
      leases.take(request as LeaseRequest)
      return false
    case "Join":
    case "AddMember":
    case "PromoteMember":
    case "UpdateAddress":
    case "FinishUpgrade":
    case "RaiseLevel":
      changes.ask(request, command)
      return false
  }
}
