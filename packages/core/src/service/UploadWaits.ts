/** Delays the answer to a write that may take a long lock until the bucket has it (`raft/leases/LongLeases.ts`). */
import { Exit } from "effect"
import { OutcomeUnknown } from "../DistKvError.ts"
import type { Command } from "../domain/Command.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { findAttachedLeases, findLongLease } from "../raft/leases/LongLeases.ts"
import type { WriteSettlement } from "../raft/writes/PendingWrite.ts"
import type { KeepAliveBatch } from "../recipes/leases/KeepAliveBatch.ts"
import { makeLeaseQuestions } from "./LeaseQuestions.ts"

type Settle = (settlement: WriteSettlement) => void

const message = "with takeoverAfter, a write with a lease above 30 s counts only once the bucket has it, and no " +
  "leader has confirmed that in time: check the backup's status, and try again"

export class UploadWaits {
  private readonly node: RaftNode
  private questions: KeepAliveBatch | null = null

  constructor(node: RaftNode) {
    this.node = node
  }

  /** Wraps the function that answers the write. The deadline is on the node's clock. */
  delay(command: Command, deadline: number, settle: Settle): Settle {
    const attached = findAttachedLeases(command)
    if (attached.length === 0) return settle
    return (settlement) => {
      const { machine, parts } = this.node.state
      const lease = settlement._tag === "Applied" ? findLongLease(machine.leases, attached) : undefined
      if (lease === undefined) return settle(settlement)
      this.questions ??= makeLeaseQuestions(this.node, false, true)
      this.node.fork(this.questions.askAll([lease], Math.max(1, deadline - parts.clock()))).addObserver((exit) =>
        settle(Exit.isSuccess(exit) ? settlement : { _tag: "Failed", error: new OutcomeUnknown({ message }) })
      )
    }
  }
}
