/** The first membership that a founder proposes (`Founding.ts`). */
import { belowFloorRefusal, floorLevel, ownFeatures } from "../domain/Features.ts"
import { compareBallots } from "../domain/Identity.ts"
import type { Member, Membership } from "../domain/Membership.ts"
import type { Revision } from "../domain/Position.ts"
import { chooseSpread } from "../raft/rules/Spread.ts"
import type { Answer } from "./Survey.ts"

/** One answer of each replica. A replica may have several addresses. */
const distinct = (
  answers: ReadonlyArray<Answer>
): ReadonlyArray<Answer> => [...new Map(answers.map((answer) => [answer.from.incarnation, answer])).values()]

/** The memberships that they have accepted, with that of the highest ballot last. */
export const listAccepted = (answers: ReadonlyArray<Answer>): ReadonlyArray<Membership> =>
  answers.flatMap(({ pledge }) => pledge?.accepted ?? [])
    .sort((a, b) => compareBallots(a.ballot, b.ballot)).map(({ membership }) => membership)

/**
 * What to do if these replicas are fewer than expected; null if they are enough. It never advises `expect: 1`, with
 * which each later replica could found a cluster of its own.
 */
export const describeTooFew = (answers: ReadonlyArray<Answer>, expect: number): string | null => {
  const { length } = distinct(answers)
  if (length >= expect) return null
  const known = `only ${length} of ${expect} replicas are known`
  if (length === 1) return `${known}. Start more, or start a lone replica without peers, and add peers when it grows`
  return length === 2
    ? `${known}. Start more, or set expect: 2 on both, with no others in peers; a crash of either then stops both`
    : known
}

/** Why these empty replicas, among them this one, cannot found a cluster, however many they are; else null. */
export const findObstacle = (answers: ReadonlyArray<Answer>, expect: number): string | null => {
  const other = answers.find(({ from }) => from.expect !== expect)
  if (other !== undefined) {
    return other.from.expect === null
      ? `${other.address} was started without peers, so it founds no cluster`
      : `${other.address} expects ${other.from.expect} voters, but this replica expects ${expect}`
  }
  const replicas = distinct(answers)
  const twin = replicas.find((one) => replicas.some((more) => more !== one && more.from.id === one.from.id))
  if (twin !== undefined) return `several replicas have the id ${twin.from.id}: empty their directories, and set no id`
  if (new Set(replicas.map(({ publicKey }) => publicKey)).size < replicas.length) return "several replicas have one key"
  const unsupported = answers.find(({ from }) => from.level < floorLevel)
  if (unsupported !== undefined) return `${unsupported.address} cannot take part: ${belowFloorRefusal}`
  const { level = floorLevel } = listAccepted(answers).at(-1) ?? {}
  const older = answers.find(({ from }) => from.level < level)
  if (older !== undefined) {
    return `${older.address} runs an older version than the replicas that began to found the cluster: upgrade or stop it`
  }
  return null
}

/**
 * The voters are spread over the zones, and those on fleeting disks come last. If the replicas are too few, only the
 * first votes. The others join later.
 */
export const propose = (answers: ReadonlyArray<Answer>, expect: number, origin: Revision): Membership => {
  const replicas = distinct(answers).map((answer) => ({ ...answer.from, answer }))
  const preferred = chooseSpread(replicas.filter(({ disk }) => disk !== "fleeting"), expect)
  const voters = replicas.length < expect ? replicas.slice(0, 1) : chooseSpread(replicas, expect, preferred)
  const members = voters.map(({ answer: { address, from, publicKey } }): Member => ({
    id: from.id,
    incarnation: from.incarnation,
    publicKey,
    address: from.address ?? address,
    http: from.http,
    standing: "voter"
  }))
  return {
    members: members.sort((a, b) => a.id < b.id ? -1 : 1),
    tombstones: [],
    outgoing: null,
    features: ownFeatures,
    upkeep: { expect, changeCount: 0, changes: [] },
    level: Math.min(...answers.map(({ from }) => from.level)),
    origin
  }
}
