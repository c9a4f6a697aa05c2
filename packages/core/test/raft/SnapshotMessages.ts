/** Messages and events about snapshots, for a `NodeHarness`. */
import type { Membership } from "../../src/domain/Membership.ts"
import type { PeerMessageOf } from "../../src/domain/PeerMessage.ts"
import type { Revision } from "../../src/domain/Position.ts"
import type { SnapshotHeader, SnapshotId } from "../../src/domain/Snapshot.ts"
import { metaOfSnapshot } from "../../src/ports/StateStore.ts"
import type { NodeMessage } from "../../src/raft/roles/NodeMessage.ts"
import { RowTables } from "../../src/store/tables/RowTables.ts"
import { cluster, clusterId } from "./Clusters.ts"
import { type NodeHarness } from "./NodeHarness.ts"
import { peer } from "./PeerMessages.ts"
import { at } from "./rules/Logs.ts"

/** A snapshot that ends with entry `indexOf` of term `termOf`. */
export const snapshot = (termOf: number, indexOf: number, bytes = 300, checksum = 1): SnapshotId => ({
  last: at(termOf, indexOf),
  bytes,
  checksum
})

const headerOf = (id: SnapshotId, membership: Membership, cluster = clusterId): SnapshotHeader => ({
  clusterId: cluster,
  last: id.last,
  membership,
  revision: 7 as Revision,
  compactRevision: 0 as Revision,
  historyBytes: 0,
  historyCutBytes: 0,
  keys: 0,
  digest: null
})

interface Part {
  readonly from: number
  readonly term: number
  readonly id: SnapshotId
  readonly offset: number
}

export const piece = ({ from, id, length, offset, term }: Part & { readonly length: number }): NodeMessage =>
  peer(from, { _tag: "SnapshotPiece", term: at(term, 0).term, id, offset, data: new Uint8Array(length) })

interface Reply extends Part {
  readonly progress?: PeerMessageOf<"SnapshotReply">["progress"]
}

export const progress = ({ from, id, offset, progress = "receiving", term }: Reply): NodeMessage =>
  peer(from, { _tag: "SnapshotReply", term: at(term, 0).term, id, offset, progress })

/** The background fibers have stored so many bytes. */
export const kept = (id: SnapshotId, bytes: number): NodeMessage => ({ _tag: "SnapshotKept", id, bytes })

/** They have prepared a state from it. */
export const prepared = (id: SnapshotId, header: Partial<SnapshotHeader> = {}): NodeMessage => ({
  _tag: "SnapshotPrepared",
  id,
  header: { ...headerOf(id, cluster(3)), ...header }
})

/** It has replaced the state, with `membership` as the committed one. */
export const installed = (id: SnapshotId, membership: Membership = cluster(3)): NodeMessage => ({
  _tag: "SnapshotInstalled",
  meta: metaOfSnapshot(headerOf(id, membership)),
  tables: new RowTables()
})

/** Completes a checkpoint of all applied entries. */
export const checkpoint = (harness: NodeHarness): void => {
  harness.node.machine.freeze()
  harness.node.machine.thaw()
  harness.deliver({ _tag: "Checkpointed" })
}

/** Takes the requests to the background fibers since the last call. */
export const askedOf = (harness: NodeHarness): ReadonlyArray<string> => harness.asked.splice(0)

/** Takes the replies about snapshots since the last call, as `n2 receiving 100`. */
export const repliesOf = (harness: NodeHarness): ReadonlyArray<string> =>
  harness.take("SnapshotReply").map(({ message, to }) => `${to} ${message.progress} ${message.offset}`)
