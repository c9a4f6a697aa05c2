/**
 * Has the ended keys deleted that reads on this node wait for. It proposes a txn that only looks at them: the leader
 * deletes the ended keys that any write meets (`raft/leases/TimeKeeper.ts`). One such txn is under way at a time.
 */
import { maxNamedKeys } from "../../domain/Command.ts"
import type { Key } from "../../domain/Entry.ts"
import { endsNamedKeys } from "../../domain/LogRules.ts"
import type { Revision } from "../../domain/Position.ts"
import type { TxnGuard } from "../../domain/Txn.ts"
import type { NodeState } from "../../raft/roles/NodeState.ts"
import { pendingWrite } from "../../raft/writes/PendingWrite.ts"
import { encodeCommand } from "../../store/Commands.ts"

/** In election timeouts. After a failure, the reads ask again when the next entry is applied. */
const timeouts = 2

const toGuard = (key: Key): TxnGuard => ({
  _tag: "Number",
  key,
  target: "version",
  comparison: "=",
  operand: 0 as Revision
})

class Deletions {
  private readonly node: NodeState
  /** The keys of the txn that is under way, and then those for the next one. */
  private readonly wanted = new Set<Key>()

  constructor(node: NodeState) {
    this.node = node
  }

  ask(keys: Iterable<Key>): void {
    const isIdle = this.wanted.size === 0
    for (const key of keys) if (this.wanted.size < 2 * maxNamedKeys) this.wanted.add(key)
    if (isIdle) this.propose()
  }

  private propose(): void {
    const { node, wanted } = this
    if (wanted.size === 0 || node.closing) return
    const keys = [...wanted].slice(0, maxNamedKeys)
    const write = pendingWrite({
      record: encodeCommand({ _tag: "GuardedTxn", guards: keys.map(toGuard), whenHeld: [], otherwise: [] }),
      deadline: node.parts.clock() + timeouts * node.parts.electionTimeout,
      origin: null,
      hops: 0,
      settle: ({ _tag }) => {
        if (_tag !== "Applied") return wanted.clear()
        for (const key of keys) wanted.delete(key)
        this.propose()
      }
    })
    node.parts.offer({ _tag: "Propose", write })
  }
}

const byNode = new WeakMap<NodeState, Deletions>()

/** The result of a look that has met these ended keys. It is repeated once the state has changed. */
export const awaitDeletion = (node: NodeState, keys: Iterable<Key>): null => {
  // Otherwise the leader deletes keys only in the order of their times, and there is nothing to ask for.
  if (endsNamedKeys(node.membership)) {
    if (!byNode.has(node)) byNode.set(node, new Deletions(node))
    byNode.get(node)!.ask(keys)
  }
  node.reads.awaitEntry(node.machine.applied + 1)
  return null
}
