/**
 * Decides when a leader switches features on. Those up to 0.4.0 follow as soon as all members have them. `level` waits
 * for another 24 hours, or until a caller needs it, so that the cluster can be rolled back.
 *
 * Invariant (I140): nothing else switches `level` on, and the 24 hours begin anew after an older member has returned.
 */
import type { UpgradeStatus } from "../../DistKvStatus.ts"
import { feature, ownFeatures, toLevelField } from "../../domain/Features.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { hasFeature, levelOf } from "../../domain/Membership.ts"
import { readNote } from "../notes/Notes.ts"
import type { NoteWriter } from "../notes/NoteWriter.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { Change } from "../rules/Reconfiguration.ts"
import { findLevel } from "./OlderPeers.ts"

const rollbackMs = 24 * 60 * 60 * 1000

const unchanged: Change = { _tag: "Already", member: null }

interface Support {
  /** The features of all members. */
  readonly common: number
  /** The level of each connected member that has told it, and of this node. */
  readonly levels: ReadonlyMap<NodeId, number>
  /** The other members. */
  readonly away: ReadonlyArray<NodeId>
}

/** A disconnected member may return with an older version, so its last announcement does not count. */
const findSupport = (node: NodeState): Support => {
  const { id: own, membership, parts: { transport } } = node
  const connected = new Set(transport.links().filter((link) => link.connected).map((link) => link.id))
  const others = membership.members.map(({ id }) => id).filter((id) => id !== own)
  const featuresOf = (id: NodeId): number => connected.has(id) ? transport.features(id) ?? 0 : 0
  const levels = new Map([[own, node.parts.level()]])
  for (const id of others.filter((one) => connected.has(one))) {
    const level = (featuresOf(id) & feature.level) === 0 ? 0 : findLevel(node, id)
    if (level !== null) levels.set(id, level)
  }
  return {
    common: others.reduce((common, id) => common & featuresOf(id), ownFeatures),
    levels,
    away: others.filter((id) => !levels.has(id))
  }
}

const listOlder = ({ levels }: Support, level: number): ReadonlyArray<NodeId> =>
  [...levels].filter(([, own]) => own < level).map(([id]) => id)

/** Adds the features that all members have, and raises the cluster to this level, which all must have. */
const switchOn = ({ membership }: NodeState, { common }: Support, level: number): Change => {
  const features = (membership.features ?? 0) | (level > 0 ? common : common & ~feature.level)
  const raised = { ...membership, features, ...toLevelField(Math.max(level, levelOf(membership))) }
  return features === (membership.features ?? 0) && raised.level === membership.level
    ? unchanged
    : { _tag: "Change", membership: raised }
}

/** Keeps the note that says since when all members are upgraded. */
export const noteUpgrade = (node: NodeState, notes: NoteWriter): void => {
  if (hasFeature(node.membership, "level")) return notes.write("upgrade", null)
  const support = findSupport(node)
  if (listOlder(support, 1).length > 0) return notes.write("upgrade", null)
  const now = node.parts.wallClock()
  // A start in the distant future comes from a wrong clock.
  const [since] = readNote(node.machine.leases, "upgrade") ?? [Infinity]
  if (support.away.length === 0 && since > now + rollbackMs) notes.write("upgrade", [now])
}

/** Null once the upgrade is finished. */
export const readUpgradeStatus = ({ machine, membership }: NodeState): UpgradeStatus | null => {
  if (membership.members.length === 0 || hasFeature(membership, "level")) return null
  const note = readNote(machine.leases, "upgrade")
  return { rollbackTo: "0.4.0", finishesAt: note === null ? null : note[0] + rollbackMs }
}

/** The features that a leader switches on by itself. */
export const raiseFeatures = (node: NodeState): Change => {
  if (((node.membership.features ?? 0) & ownFeatures) === ownFeatures) return unchanged
  const isDue = node.parts.wallClock() >= (readUpgradeStatus(node)?.finishesAt ?? Infinity)
  return switchOn(node, findSupport(node), isDue ? 1 : 0)
}

/** Raises the cluster to this level for a caller. If a member is older, it does not raise it to a lower one either. */
export const finishUpgrade = (node: NodeState, level: number): Change => {
  if (levelOf(node.membership) >= level) return unchanged
  const support = findSupport(node)
  const [older, { away }] = [listOlder(support, level), support]
  if (older.length > 0) return { _tag: "Refused", reason: `${older.join(", ")} must be upgraded first`, final: true }
  if (away.length === 0) return switchOn(node, support, level)
  const reason = `${away.join(", ")} cannot be reached, and may run an older version: start or remove it first`
  return { _tag: "Refused", reason, final: false }
}
