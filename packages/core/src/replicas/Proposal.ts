/**
 * The first membership that a founder proposes (`Founding.ts`).
 *
 * Version 0.3.0 drops the fields of a membership that it does not know. Invariant: no two voters write different forms
 * of one proposal. So a proposal has an `origin` only if all replicas know it, it is never shown to one that does not,
 * and one that has lost its `origin` on the way is neither accepted nor continued.
 */
import { missingFeatures } from "../domain/Features.ts"
import { compareBallots } from "../domain/Identity.ts"
import { hasFeature, type Member, type Membership } from "../domain/Membership.ts"
import type { Revision } from "../domain/Position.ts"
import { chooseSpread } from "../raft/rules/Spread.ts"
import type { Answer } from "./Survey.ts"

/** One answer of each replica. A replica may have several addresses. */
const distinct = (
  answers: ReadonlyArray<Answer>
): ReadonlyArray<Answer> => [...new Map(answers.map((answer) => [answer.from.incarnation, answer])).values()]

/** True if an older version has passed this proposal on. */
export const isIncomplete = (proposal: Membership): boolean =>
  hasFeature(proposal, "origin") && proposal.origin === undefined

/** The membership of the highest ballot that any of them has accepted. */
export const findAccepted = (answers: ReadonlyArray<Answer>): Membership | undefined =>
  answers.flatMap(({ pledge }) => pledge?.accepted ?? []).filter(({ membership }) => !isIncomplete(membership))
    .sort((a, b) => compareBallots(a.ballot, b.ballot)).at(-1)?.membership

const describeTooFew = (count: number, expect: number): string =>
  `only ${count} of ${expect} replicas are known` +
  (count === 2 ? ". Start more, or set expect: 2 on both; the cluster then serves only while both run" : "")

/** Why these empty replicas, among them this one, cannot found a cluster; null if they can. */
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
  const needed = findAccepted(answers)?.features ?? 0
  const older = answers.find(({ from }) => missingFeatures(needed, from.features).length > 0)
  if (older !== undefined) {
    return `${older.address} runs an older version than the replicas that began to found the cluster: upgrade or stop it`
  }
  return replicas.length < expect ? describeTooFew(replicas.length, expect) : null
}

/** The voters are spread over the zones. The other replicas join later. */
export const propose = (answers: ReadonlyArray<Answer>, expect: number, origin: Revision): Membership => {
  const voters = chooseSpread(distinct(answers).map((answer) => ({ ...answer.from, answer })), expect)
  const members = voters.map(({ answer: { address, from, publicKey } }): Member => ({
    id: from.id,
    incarnation: from.incarnation,
    publicKey,
    address: from.address ?? address,
    http: from.http,
    standing: "voter"
  }))
  const membership: Membership = {
    members: members.sort((a, b) => a.id < b.id ? -1 : 1),
    tombstones: [],
    outgoing: null,
    features: answers.reduce((common, { from }) => common & from.features, -1),
    upkeep: { expect, changeCount: 0, changes: [] }
  }
  return hasFeature(membership, "origin") ? { ...membership, origin } : membership
}
