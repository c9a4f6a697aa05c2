/**
 * Reads and writes two facts that a cluster keeps in its membership: its closed voters, and its predecessors.
 *
 * Each is stored as a tombstone (the record of a removed member) that matches no node. Only
 * this file knows that form.
 */
import { Schema } from "effect"
import { ClusterId, type NodeId, type PublicKey } from "../../domain/Identity.ts"
import { type Membership, type Tombstone, voterIds } from "../../domain/Membership.ts"
import { LogId } from "../../domain/Position.ts"

type Kind = "closed" | "predecessor"

const noteId = "distkv.membership-note" as NodeId

const isNote = ({ id, publicKey }: Tombstone, kind: Kind): boolean => id === noteId && publicKey.startsWith(`${kind} `)

const readNotes = ({ tombstones }: Membership, kind: Kind): ReadonlyArray<string> =>
  tombstones.filter((one) => isNote(one, kind)).map(({ publicKey }) => publicKey.slice(kind.length + 1))

const withNotes = (membership: Membership, kind: Kind, texts: ReadonlyArray<string>): Membership => ({
  ...membership,
  tombstones: [
    ...membership.tombstones.filter((one) => !isNote(one, kind)),
    ...texts.map((text) => ({ id: noteId, publicKey: `${kind} ${text}` as PublicKey }))
  ]
})

/** The voters that have closed in order, and have not reported to a leader since. */
export const listClosed = (membership: Membership): ReadonlyArray<string> => readNotes(membership, "closed")

/** Notes those of these members as closed that vote. */
export const withClosed = (membership: Membership, ids: ReadonlyArray<string>): Membership =>
  withNotes(membership, "closed", voterIds(membership).filter((id) => ids.includes(id)))

/** A cluster that `distkv recover` has replaced, and the last entry of its log that was taken over. */
export const Predecessor = Schema.Struct({ clusterId: ClusterId, last: LogId })
export type Predecessor = typeof Predecessor.Type

const isPredecessor = Schema.is(Predecessor)

/** Only this many of the latest predecessors are kept, because each meeting names them all. */
const keptPredecessors = 16

export const listPredecessors = (membership: Membership): ReadonlyArray<Predecessor> =>
  readNotes(membership, "predecessor").map((text): unknown => {
    const [clusterId, term, index] = text.split("/")
    return { clusterId, last: { term: Number(term), index: Number(index) } }
  }).filter(isPredecessor)

export const withPredecessors = (membership: Membership, all: ReadonlyArray<Predecessor>): Membership =>
  withNotes(
    membership,
    "predecessor",
    all.slice(-keptPredecessors).map(({ clusterId, last }) => `${clusterId}/${last.term}/${last.index}`)
  )
