/** Rights that come with a connection, such as an SSH channel of an authorized key. */
import type { Rights } from "@distkv/core"

export interface ConnectionRights extends Rights {
  /** Names the credential on all nodes, like a key's fingerprint. It owns leases and sessions. Up to 64 characters. */
  readonly id: string
}

/** Whoever can open the local socket is the node's operator. */
export const localSocketRights: ConnectionRights = { id: "operator", name: "operator", role: "admin", prefixes: [] }

export const isLocalSocket = (rights: Rights): boolean => rights === localSocketRights

const granted = new WeakMap<object, ConnectionRights>()

/** Call it before a server gets the connection. To take the rights away, destroy the connection. */
export const grantRights = (connection: object, rights: ConnectionRights): void => void granted.set(connection, rights)

export const rightsOfConnection = (connection: object): ConnectionRights | undefined => granted.get(connection)
