/** A leader with a lease, for tests. */
import type { Command, CommandOf } from "../../../src/domain/Command.ts"
import type { Key } from "../../../src/domain/Entry.ts"
import type { LeaseId } from "../../../src/domain/Lease.ts"
import type { AdminResult } from "../../../src/domain/PeerMessage.ts"
import { pendingWrite, type WriteSettlement } from "../../../src/raft/writes/PendingWrite.ts"
import { decodeCommand, encodeCommand } from "../../../src/store/Commands.ts"
import { cluster } from "../Clusters.ts"
import { NodeHarness } from "../NodeHarness.ts"
import { accepted } from "../PeerMessages.ts"

export const heartbeat = 100
export const lease = 5 as LeaseId
export const ttl = 2000
/** With the allowance for clocks of one hundredth. */
export const allowed = ttl * 1.01

/** A leader of three that a test takes through beats and rounds. */
export class Leading extends NodeHarness {
  /** `n2` acknowledges everything that was sent, and so does the disk. */
  settle(): this {
    for (let i = 0; i < 3; i++) {
      this.persist()
      const { round } = this.take("AppendRequest").at(-1)?.message ?? { round: 0 }
      const last = this.node.log.last
      this.deliver(accepted({ from: 2, term: this.node.term, index: last, round }))
    }
    return this
  }

  beat(ms = heartbeat): this {
    return this.elapse(ms).deliver({ _tag: "HeartbeatDue" })
  }

  /** Beats for at least this long, with all followers answering. */
  pass(ms: number): this {
    for (const until = this.now + ms; this.now < until;) this.beat().settle()
    return this
  }

  run(command: Command): Array<WriteSettlement> {
    const ends: Array<WriteSettlement> = []
    const write = pendingWrite({
      record: encodeCommand(command),
      deadline: this.now + 5000,
      origin: null,
      hops: 0,
      settle: (settlement) => void ends.push(settlement)
    })
    this.deliver({ _tag: "Propose", write })
    return ends
  }

  set(key: string, options: Partial<CommandOf<"Put">>): Array<WriteSettlement> {
    const value = new Uint8Array(1)
    return this.run({
      _tag: "Put",
      key: key as Key,
      value,
      ifRevision: null,
      previous: false,
      leaseId: null,
      ...options
    })
  }

  keepAlive(): Array<AdminResult> {
    return this.administer({ _tag: "LeaseTimes", leases: [lease], renews: true })
  }

  /** The commands of one kind in the log. */
  logged<Tag extends Command["_tag"]>(tag: Tag): ReadonlyArray<CommandOf<Tag>> {
    const found: Array<Command> = []
    for (let at = 1; at <= this.node.log.last; at++) {
      const entry = this.node.log.entryAt(at as never)
      if (entry !== undefined) found.push(decodeCommand(entry.record))
    }
    return found.filter((command): command is CommandOf<Tag> => command._tag === tag)
  }

  get hasLease(): boolean {
    return this.node.machine.leases.find(lease) !== undefined
  }
}

export const leading = (options: ConstructorParameters<typeof NodeHarness>[0] = {}): Leading => {
  const harness = new Leading({ log: [1], membership: cluster(3), ...options })
  harness.lead()
  return harness.settle().beat().settle()
}

export const withLease = (): Leading => {
  const harness = leading()
  harness.run({ _tag: "GrantLease", lease, ttl, owner: null })
  return harness.settle()
}
