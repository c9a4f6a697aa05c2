/**
 * Decides when a leader switches features on. Those up to 0.4.0 follow as soon as all members have them. A level waits
 * for another 24 hours, or until a caller asks for it, so that the cluster can be rolled back.
 *
 * Invariant (I140): nothing else raises the level, and its 24 hours begin anew after an older member has returned. A
 * call that needs level 1 raises the cluster no higher.
 */
import type { UpgradeStatus } from "../../DistKvStatus.ts"
import { feature, ownFeatures, releaseOfLevel, toLevelField } from "../../domain/Features.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { levelOf } from "../../domain/Membership.ts"
import { readNote } from "../notes/Notes.ts"
import type { NoteWriter } from "../notes/NoteWriter.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { Change } from "../rules/Reconfiguration.ts"
import { type MemberClocks, readMemberClocks } from "./MemberClocks.ts"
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
  /** Null while a member is away, or has yet to report its clock. */
  readonly clocks: MemberClocks | null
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
  const away = others.filter((id) => !levels.has(id))
  return {
    common: others.reduce((common, id) => common & featuresOf(id), ownFeatures),
    levels,
    away,
    clocks: away.length === 0 ? readMemberClocks(node, levels) : null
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

/** True if a note has this start, and no wrong clock has put it into the distant future. */
const hasBegun = (since: number | undefined, now: number): boolean => since !== undefined && since <= now + rollbackMs

const noteFirstLevel = (node: NodeState, notes: NoteWriter, support: Support): void => {
  if (levelOf(node.membership) > 0 || listOlder(support, 1).length > 0) return notes.write("upgrade", null)
  const [now, since] = [support.clocks?.latest, readNote(node.machine.leases, "upgrade")?.[0]]
  if (now !== undefined && !hasBegun(since, now)) notes.write("upgrade", [now])
}

const noteLaterLevel = (node: NodeState, notes: NoteWriter, { clocks, levels }: Support): void => {
  const lowest = Math.min(...levels.values())
  const [now, [noted = 0, since] = []] = [clocks?.latest, readNote(node.machine.leases, "level") ?? undefined]
  if (lowest < noted || lowest <= Math.max(1, levelOf(node.membership))) return notes.write("level", null)
  if (now !== undefined && (noted < lowest || !hasBegun(since, now))) notes.write("level", [lowest, now])
}

/** Keeps the notes that say since when all members are upgraded. Both times run side by side, so none waits twice. */
export const noteUpgrade = (node: NodeState, notes: NoteWriter): void => {
  if (levelOf(node.membership) >= node.parts.level()) {
    notes.write("upgrade", null)
    return notes.write("level", null)
  }
  const support = findSupport(node)
  noteFirstLevel(node, notes, support)
  noteLaterLevel(node, notes, support)
}

interface Step {
  readonly level: number
  /** Milliseconds since 1970. */
  readonly dueAt: number
}

/** The level to which the cluster rises next by itself; null if its time has not begun. */
const findNextStep = ({ machine: { leases }, membership }: NodeState): Step | null => {
  const first = readNote(leases, "upgrade")
  const note = levelOf(membership) === 0 ? first && [1, first[0]] as const : readNote(leases, "level")
  return note === null || note[0] <= levelOf(membership) ? null : { level: note[0], dueAt: note[1] + rollbackMs }
}

/** The oldest release to which the cluster can return. Null once the upgrade is finished. */
export const readUpgradeStatus = (node: NodeState): UpgradeStatus | null => {
  const level = levelOf(node.membership)
  if (node.membership.members.length === 0 || level >= node.parts.level()) return null
  return { rollbackTo: releaseOfLevel[level]!, finishesAt: findNextStep(node)?.dueAt ?? null }
}

/** The features and the level that a leader switches on by itself. */
export const raiseFeatures = (node: NodeState): Change => {
  const { log, machine, membership, parts, term } = node
  if (((membership.features ?? 0) & ownFeatures) === ownFeatures && levelOf(membership) >= parts.level()) {
    return unchanged
  }
  const [step, support] = [findNextStep(node), findSupport(node)]
  const isDue = step !== null && support.clocks !== null && support.clocks.earliest >= step.dueAt
  // The entries of earlier leaders may remove the note, so they must be applied first.
  const mayRise = isDue && log.termAt(machine.applied) === term && listOlder(support, step.level).length === 0
  return switchOn(node, support, mayRise ? step.level : 0)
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
