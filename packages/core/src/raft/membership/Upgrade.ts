/**
 * Decides when a leader switches features on. Those up to 0.4.0 follow as soon as all members have them. `level` waits
 * for another 24 hours, or until a caller needs it, so that the cluster can be rolled back.
 *
 * Invariant (I140): nothing else switches `level` on, and the 24 hours begin anew after an older member has returned.
 */
import type { UpgradeStatus } from "../../DistKvStatus.ts"
import { feature, ownFeatures } from "../../domain/Features.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { hasFeature } from "../../domain/Membership.ts"
import { readNote } from "../notes/Notes.ts"
import type { NoteWriter } from "../notes/NoteWriter.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { Change } from "../rules/Reconfiguration.ts"

const rollbackMs = 24 * 60 * 60 * 1000

const unchanged: Change = { _tag: "Already", member: null }

interface Support {
  /** The features of all members. */
  readonly common: number
  readonly older: ReadonlyArray<NodeId>
  readonly away: ReadonlyArray<NodeId>
}

/** A disconnected member may return with an older version, so its last announcement does not count. */
const findSupport = ({ id: own, membership, parts: { transport } }: NodeState): Support => {
  const connected = new Set(transport.links().filter((link) => link.connected).map((link) => link.id))
  const others = membership.members.map(({ id }) => id).filter((id) => id !== own)
  const featuresOf = (id: NodeId): number => connected.has(id) ? transport.features(id) ?? 0 : 0
  return {
    common: others.reduce((common, id) => common & featuresOf(id), ownFeatures),
    older: others.filter((id) => connected.has(id) && (featuresOf(id) & feature.level) === 0),
    away: others.filter((id) => !connected.has(id))
  }
}

const switchOn = ({ membership }: NodeState, bits: number): Change => {
  const features = (membership.features ?? 0) | bits
  return features === (membership.features ?? 0)
    ? unchanged
    : { _tag: "Change", membership: { ...membership, features } }
}

/** Keeps the note that says since when all members are upgraded. */
export const noteUpgrade = (node: NodeState, notes: NoteWriter): void => {
  if (hasFeature(node.membership, "level")) return notes.write("upgrade", null)
  const { away, older } = findSupport(node)
  if (older.length > 0) return notes.write("upgrade", null)
  const now = node.parts.wallClock()
  // A start in the distant future comes from a wrong clock.
  const [since] = readNote(node.machine.leases, "upgrade") ?? [Infinity]
  if (away.length === 0 && since > now + rollbackMs) notes.write("upgrade", [now])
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
  return switchOn(node, findSupport(node).common & (isDue ? ownFeatures : ~feature.level))
}

/** Switches all features on for a caller. */
export const finishUpgrade = (node: NodeState): Change => {
  if (hasFeature(node.membership, "level")) return unchanged
  const { away, common, older } = findSupport(node)
  if (older.length > 0) return { _tag: "Refused", reason: `${older.join(", ")} must be upgraded first`, final: true }
  if (away.length === 0) return switchOn(node, common)
  const reason = `${away.join(", ")} cannot be reached, and may run an older version: start or remove it first`
  return { _tag: "Refused", reason, final: false }
}
