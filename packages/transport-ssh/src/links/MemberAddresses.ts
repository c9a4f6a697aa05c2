/**
 * The addresses from which members connect.
 *
 * The membership may contain host names, and a member may connect from another address than the advertised one. So
 * observed addresses are kept, even without a connection: members need them to reconnect while many other clients try
 * to connect.
 */
import type { Member, NodeId } from "@distkv/core"
import { splitHostPort } from "@distkv/core/internal"

export class MemberAddresses {
  private named: ReadonlySet<string> = new Set()
  private readonly found = new Map<NodeId, string>()
  private readonly origins = new Map<NodeId, string>()

  /** True if a member may connect from this address. */
  has(source: string): boolean {
    return this.named.has(source) || [...this.found.values(), ...this.origins.values()].includes(source)
  }

  /** Replaces the set of members and drops the addresses of all others. */
  setMembers(members: ReadonlyArray<Member>): void {
    this.named = new Set(members.flatMap(({ address }) => splitHostPort(address)?.host ?? []))
    for (const seen of [this.found, this.origins]) {
      for (const id of seen.keys()) if (!members.some((member) => member.id === id)) seen.delete(id)
    }
  }

  /** Records the address to which the member's host name resolved. */
  foundAt(id: NodeId, source: string): void {
    this.found.set(id, source)
  }

  /** Records the address from which the member connected. */
  cameFrom(id: NodeId, source: string): void {
    this.origins.set(id, source)
  }
}
