/**
 * Decides when a leader raises the level of its cluster. It waits until all members have had the level for 24 hours, or
 * until a caller asks for it, so that the cluster can be rolled back. Only `floorLevel` follows at once.
 *
 * Invariant (I140): nothing else raises the level, and its 24 hours begin anew after an older member has returned.
 */
import type { UpgradeStatus } from "../../DistKvStatus.ts"
import { firstReleaseOf, floorLevel, floorRelease, ownFeatures } from "../../domain/Features.ts"
import type { NodeId } from "../../domain/Identity.ts"
import { isBelowFloor, levelOf } from "../../domain/Membership.ts"
import { readNote } from "../notes/Notes.ts"
import type { NoteWriter } from "../notes/NoteWriter.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { Change } from "../rules/Reconfiguration.ts"
import { type MemberClocks, readMemberClocks } from "./MemberClocks.ts"
import { findLevel } from "./OlderPeers.ts"

const rollbackMs = 24 * 60 * 60 * 1000

const unchanged: Change = { _tag: "Already", member: null }

interface Support {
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
  const levels = new Map([[own, node.parts.level()]])
  for (const id of others.filter((one) => connected.has(one))) {
    const level = findLevel(node, id)
    if (level !== null) levels.set(id, level)
  }
  const away = others.filter((id) => !levels.has(id))
  return { levels, away, clocks: away.length === 0 ? readMemberClocks(node, others) : null }
}

const listOlder = ({ levels }: Support, level: number): ReadonlyArray<NodeId> =>
  [...levels].filter(([, own]) => own < level).map(([id]) => id)

const raise = ({ membership }: NodeState, level: number): Change => ({
  _tag: "Change",
  membership: { ...membership, features: ownFeatures, level }
})

/** It does not wait for absent members: each can read `floorLevel`, or else is refused when it returns. */
export const raiseToFloor = (node: NodeState): Change =>
  isBelowFloor(node.membership) ? raise(node, floorLevel) : unchanged

/** True if a note has this start, and no wrong clock has put it into the distant future. */
const hasBegun = (since: number | undefined, now: number): boolean => since !== undefined && since <= now + rollbackMs

/** Keeps the note that says since when all members are upgraded. */
export const noteUpgrade = (node: NodeState, notes: NoteWriter): void => {
  notes.write("upgrade", null)
  if (levelOf(node.membership) >= node.parts.level()) return notes.write("level", null)
  const { clocks, levels } = findSupport(node)
  const lowest = Math.min(...levels.values())
  const [now, [noted = 0, since] = []] = [clocks?.latest, readNote(node.machine.leases, "level") ?? undefined]
  if (lowest < noted || lowest <= levelOf(node.membership)) return notes.write("level", null)
  if (now !== undefined && (noted < lowest || !hasBegun(since, now))) notes.write("level", [lowest, now])
}

interface Step {
  readonly level: number
  /** Milliseconds since 1970. */
  readonly dueAt: number
}

/** The level to which the cluster rises next by itself; null if its time has not begun. */
const findNextStep = ({ machine: { leases }, membership }: NodeState): Step | null => {
  const note = readNote(leases, "level")
  return note === null || note[0] <= levelOf(membership) ? null : { level: note[0], dueAt: note[1] + rollbackMs }
}

/** The oldest release to which the cluster can return. Null once the upgrade is finished. */
export const readUpgradeStatus = (node: NodeState): UpgradeStatus | null => {
  const level = levelOf(node.membership)
  if (node.membership.members.length === 0 || level >= node.parts.level()) return null
  const rollbackTo = level < floorLevel ? `a version before ${floorRelease}` : firstReleaseOf(level)
  return { rollbackTo, finishesAt: findNextStep(node)?.dueAt ?? null }
}

/** The level to which a leader raises its cluster once the time for a rollback is over. */
export const raiseWhenDue = (node: NodeState): Change => {
  const { log, machine, membership, parts, term } = node
  if (levelOf(membership) >= parts.level()) return unchanged
  const [step, support] = [findNextStep(node), findSupport(node)]
  const isDue = step !== null && support.clocks !== null && support.clocks.earliest >= step.dueAt
  // The entries of earlier leaders may remove the note, so they must be applied first.
  const mayRise = isDue && log.termAt(machine.applied) === term && listOlder(support, step.level).length === 0
  return mayRise ? raise(node, step.level) : unchanged
}

/** Raises the cluster to this level for a caller. If a member is older, it does not raise it to a lower one either. */
export const finishUpgrade = (node: NodeState, level: number): Change => {
  if (levelOf(node.membership) >= level) return unchanged
  const support = findSupport(node)
  const [older, { away }] = [listOlder(support, level), support]
  if (older.length > 0) return { _tag: "Refused", reason: `${older.join(", ")} must be upgraded first`, final: true }
  if (away.length === 0) return raise(node, level)
  const reason = `${away.join(", ")} cannot be reached, and may run an older version: start or remove it first`
  return { _tag: "Refused", reason, final: false }
}
