/**
 * The addresses from which members connect.
 *
 * The membership may contain host names, and a member may connect from another address than the advertised one. So
 * observed addresses are kept, even without a connection: members need them to reconnect while many other clients try
 * to connect. Discovered addresses count too, since replicas connect from them before they are members.
 */
import type { Address, Member, NodeId } from "@distkv/core"
import { splitHostPort } from "@distkv/core/internal"

/** The most discovered addresses that are remembered; beyond it the oldest is dropped. */
const maxDiscovered = 256

export class MemberAddresses {
  private named: ReadonlySet<string> = new Set()
  private readonly found = new Map<NodeId, string>()
  private readonly origins = new Map<NodeId, string>()
  private readonly located = new Map<NodeId, Address>()
  private readonly peers = new Set<string>()

  /** True if a member may connect from this address. */
  has(source: string): boolean {
    return this.named.has(source) || this.peers.has(source) ||
      [...this.found.values(), ...this.origins.values()].includes(source)
  }

  /** Records an address that discovery has given. */
  discovered(source: string): void {
    this.peers.delete(source)
    this.peers.add(source)
    const [oldest] = this.peers
    if (this.peers.size > maxDiscovered && oldest !== undefined) this.peers.delete(oldest)
  }

  /** Records the address at which a member was met. The membership may still have another one. */
  locate(id: NodeId, address: Address): void {
    this.located.set(id, address)
  }

  locationOf(id: NodeId): Address | undefined {
    return this.located.get(id)
  }

  /** The member could not be reached at this location. A newer one is kept. */
  missedAt(id: NodeId, location: Address | undefined): void {
    if (this.located.get(id) === location) this.located.delete(id)
  }

  /** Replaces the set of members and drops the addresses of all others. */
  setMembers(members: ReadonlyArray<Member>): void {
    this.named = new Set(members.flatMap(({ address }) => splitHostPort(address)?.host ?? []))
    for (const seen of [this.found, this.origins, this.located]) {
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
