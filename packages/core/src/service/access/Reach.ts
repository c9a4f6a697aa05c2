/** The keys that rights reach. A range must lie within one prefix: nothing is ever filtered. */
import { InvalidRequest } from "../../DistKvError.ts"
import { findClaim, type JobClaim } from "../../domain/calls/JobClaim.ts"
import { findUnchangedRange } from "../../domain/calls/UnchangedRange.ts"
import { compareKeys } from "../../domain/Entry.ts"
import { keysWith } from "../../domain/KeyInterval.ts"
import { type AccessRole, hasRole, type Rights } from "../../domain/Rights.ts"
import { ticketsPrefix } from "../../recipes/Tickets.ts"
import { answered } from "../../requests/Answers.ts"
import { invalid } from "../../requests/Checks.ts"
import type { Guard, Op, Txn } from "../../Txn.ts"

/** Keys as calls name them. Without any field, it stands for all keys. */
export interface Selection {
  readonly key?: string | undefined
  readonly prefix?: string | undefined
  readonly from?: string | undefined
  readonly to?: string | undefined
  readonly all?: boolean | undefined
}

/** Why a call is not allowed; null if it is. */
export type Denial = InvalidRequest | null

export const forbidden = (message: string): InvalidRequest =>
  answered(() => new InvalidRequest({ message, denied: "Forbidden" }))

export const denyRole = ({ name, role }: Rights, needed: AccessRole): Denial =>
  hasRole(role, needed) ? null : forbidden(`this call needs the role ${needed}, but ${name} has the role ${role}`)

const outside = ({ name, prefixes }: Rights, what: string): InvalidRequest =>
  forbidden(`${what} is not within a prefix of ${name}: ${prefixes.map((one) => JSON.stringify(one)).join(", ")}`)

/** Rights on keys include the tickets that `modify` takes for them. */
const reachesTickets = ({ prefixes }: Rights, range: Selection): boolean =>
  prefixes.some((prefix) => isInside(ticketsPrefix + prefix, range))

export const denyKey = (rights: Rights, key: string): Denial => {
  for (const prefix of rights.prefixes) if (key.startsWith(prefix)) return null
  return rights.prefixes.length === 0 || reachesTickets(rights, { key })
    ? null
    : outside(rights, `the key ${JSON.stringify(key)}`)
}

export const denyWrite = (rights: Rights, key: string): Denial => denyRole(rights, "write") ?? denyKey(rights, key)

/** If keys are named in several ways at once, each of them must be inside. */
const isInside = (allowed: string, { all, from, key, prefix, to }: Selection): boolean => {
  const starts = [key, prefix, from].filter((start) => start !== undefined)
  if (all !== undefined || starts.length === 0 || !starts.every((start) => start.startsWith(allowed))) return false
  if (from === undefined) return to === undefined
  const end = keysWith(allowed).to
  return end === null || (to !== undefined && to !== "" && compareKeys(to, end) <= 0)
}

export const denyRange = (rights: Rights, range: Selection): Denial =>
  rights.prefixes.length === 0 || rights.prefixes.some((prefix) => isInside(prefix, range)) ||
    reachesTickets(rights, range)
    ? null
    : outside(rights, "the range")

export const denyAny = <A>(items: ReadonlyArray<A>, deny: (item: A) => Denial): Denial =>
  items.reduce<Denial>((denial, item) => denial ?? deny(item), null)

const denyOperation = (rights: Rights, op: Op): Denial => {
  if ("get" in op) return denyKey(rights, op.get.key)
  if ("list" in op) return denyRange(rights, op.list)
  if ("set" in op) return denyWrite(rights, op.set.key)
  if ("delete" in op) return denyWrite(rights, op.delete.key)
  if ("deleteRange" in op) return denyRole(rights, "write") ?? denyRange(rights, op.deleteRange)
  return invalid("an operation must be one of: get, list, set, delete, deleteRange")
}

const denyGuard = (rights: Rights, guard: Guard): Denial => {
  const listed = findUnchangedRange(guard)
  if (listed !== undefined) return denyRange(rights, listed.unchanged)
  return "empty" in guard ? denyRange(rights, guard.empty) : denyKey(rights, guard.key)
}

const denyClaim = (rights: Rights, claim: JobClaim | undefined): Denial =>
  claim === undefined ? null : denyRole(rights, "write") ?? denyRange(rights, { prefix: `${claim.queue}/` })

export const operationsOf = (txn: Txn): ReadonlyArray<Op> => [...txn.then ?? [], ...txn.else ?? []]

/** Guards count as reads, and both branches count, whichever is taken. */
export const denyTxn = (rights: Rights, txn: Txn): Denial =>
  denyAny(txn.if ?? [], (guard) => denyGuard(rights, guard)) ??
    denyAny(operationsOf(txn), (op) => denyOperation(rights, op)) ?? denyClaim(rights, findClaim(txn))
