/**
 * The calls that this node has not answered yet.
 *
 * A caller can choose any id and name, even those of a member. So each request gets a new id from this node, above all
 * ids that are used on links, by which the answer finds the caller's connection.
 */
import { firstCallId, type PeerMessageOf } from "@distkv/core"
import type { PeerConnection } from "../wire/PeerConnection.ts"

/** Maximum number of open requests per connection; further ones are ignored. */
const maxOpenCalls = 16

interface Caller {
  readonly connection: PeerConnection
  readonly id: number
}

export class PendingCalls {
  private readonly callers = new Map<number, Caller>()
  private next = firstCallId

  /** Returns the request with its new id, or null if its connection has too many open requests. */
  take(connection: PeerConnection, request: PeerMessageOf<"AdminRequest">): PeerMessageOf<"AdminRequest"> | null {
    let open = 0
    for (const caller of this.callers.values()) if (caller.connection === connection) open++
    if (open >= maxOpenCalls) return null
    const id = this.next++
    this.callers.set(id, { connection, id: request.id })
    return { ...request, id }
  }

  /** Removes a call and returns its connection and original id; undefined if the connection is closed. */
  settle(id: number): Caller | undefined {
    const caller = this.callers.get(id)
    this.callers.delete(id)
    return caller?.connection.closed === false ? caller : undefined
  }

  forget(connection: PeerConnection): void {
    for (const [id, caller] of this.callers) if (caller.connection === connection) this.callers.delete(id)
  }
}
