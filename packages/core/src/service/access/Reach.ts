/** The keys that rights reach. A range must lie within one prefix: nothing is ever filtered. */
import { InvalidRequest } from "../../DistKvError.ts"
import { findClaim, type JobClaim } from "../../domain/calls/JobClaim.ts"
import { findUnchangedRange } from "../../domain/calls/UnchangedRange.ts"
import { compareKeys } from "../../domain/Entry.ts"
import { findIndexRequest, type IndexRequest } from "../../domain/indexes/IndexRequest.ts"
import { findIndexed, indexInterval, indexRoot } from "../../domain/indexes/Layout.ts"
import { intersect, keysWith } from "../../domain/KeyInterval.ts"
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

/** The keys of indexes are told apart first, because a prefix such as `.distkv/` must not reach them. */
const meetsIndexes = ({ from, key, prefix, to }: Selection): boolean =>
  key?.startsWith(indexRoot) === true ||
  (prefix !== undefined && intersect(keysWith(prefix), indexInterval) !== null) ||
  (from !== undefined && intersect({ from, to: to ?? null }, indexInterval) !== null)

/** An index shows the fields of all its records, so reading it takes a prefix that covers its whole collection. */
const denyIndex = (rights: Rights, range: Selection): Denial => {
  const indexed = findIndexed(range.key ?? range.prefix ?? range.from ?? "")
  return indexed !== null && isInside(indexed.stem, range)
    ? denyCollection(rights, indexed.prefix)
    : outside(rights, `a range with keys below "${indexRoot}"`)
}

const denyCollection = (rights: Rights, prefix: string): Denial =>
  rights.prefixes.length === 0 || rights.prefixes.some((allowed) => prefix.startsWith(allowed))
    ? null
    : outside(rights, `an index needs the right to its whole collection, but ${JSON.stringify(prefix)}`)

/** A range delete passes over the keys of indexes, so the store itself would not refuse it. */
const denyIndexWrite = (rights: Rights, range: Selection): Denial =>
  rights.prefixes.length > 0 && meetsIndexes(range) ? outside(rights, `a write below "${indexRoot}"`) : null

export const denyKey = (rights: Rights, key: string): Denial => {
  if (rights.prefixes.length > 0 && key.startsWith(indexRoot)) return denyIndex(rights, { key })
  for (const prefix of rights.prefixes) if (key.startsWith(prefix)) return null
  return rights.prefixes.length === 0 || reachesTickets(rights, { key })
    ? null
    : outside(rights, `the key ${JSON.stringify(key)}`)
}

export const denyWrite = (rights: Rights, key: string): Denial =>
  denyRole(rights, "write") ?? denyIndexWrite(rights, { key }) ?? denyKey(rights, key)

/** If keys are named in several ways at once, each of them must be inside. */
const isInside = (allowed: string, { all, from, key, prefix, to }: Selection): boolean => {
  const starts = [key, prefix, from].filter((start) => start !== undefined)
  if (all !== undefined || starts.length === 0 || !starts.every((start) => start.startsWith(allowed))) return false
  if (from === undefined) return to === undefined
  const end = keysWith(allowed).to
  return end === null || (to !== undefined && to !== "" && compareKeys(to, end) <= 0)
}

export const denyRange = (rights: Rights, range: Selection): Denial => {
  if (rights.prefixes.length === 0) return null
  const isWithinPrefix = rights.prefixes.some((prefix) => isInside(prefix, range))
  const namesIndex = (range.key ?? range.prefix ?? range.from)?.startsWith(indexRoot) === true
  if (namesIndex || (isWithinPrefix && meetsIndexes(range))) return denyIndex(rights, range)
  return isWithinPrefix || reachesTickets(rights, range) ? null : outside(rights, "the range")
}

export const denyRangeWrite = (rights: Rights, range: Selection): Denial =>
  denyRole(rights, "write") ?? denyRange(rights, range) ?? denyIndexWrite(rights, range)

export const denyAny = <A>(items: ReadonlyArray<A>, deny: (item: A) => Denial): Denial =>
  items.reduce<Denial>((denial, item) => denial ?? deny(item), null)

const denyOperation = (rights: Rights, op: Op): Denial => {
  if ("get" in op) return denyKey(rights, op.get.key)
  if ("list" in op) return denyRange(rights, op.list)
  if ("set" in op) return denyWrite(rights, op.set.key)
  if ("delete" in op) return denyWrite(rights, op.delete.key)
  if ("deleteRange" in op) return denyRangeWrite(rights, op.deleteRange)
  return invalid("an operation must be one of: get, list, set, delete, deleteRange")
}

const denyGuard = (rights: Rights, guard: Guard): Denial => {
  const listed = findUnchangedRange(guard)
  if (listed !== undefined) return denyRange(rights, listed.unchanged)
  return "empty" in guard ? denyRange(rights, guard.empty) : denyKey(rights, guard.key)
}

const denyClaim = (rights: Rights, claim: JobClaim | undefined): Denial =>
  claim === undefined ? null : denyRangeWrite(rights, { prefix: `${claim.queue}/` })

const denyIndexRequest = (rights: Rights, request: IndexRequest | undefined): Denial =>
  request === undefined
    ? null
    : (request.action === "inspect" ? null : denyRole(rights, "write")) ?? denyCollection(rights, request.prefix)

export const operationsOf = (txn: Txn): ReadonlyArray<Op> => [...txn.then ?? [], ...txn.else ?? []]

/** Guards count as reads, and both branches count, whichever is taken. */
export const denyTxn = (rights: Rights, txn: Txn): Denial =>
  denyAny(txn.if ?? [], (guard) => denyGuard(rights, guard)) ??
    denyAny(operationsOf(txn), (op) => denyOperation(rights, op)) ?? denyClaim(rights, findClaim(txn)) ??
    denyIndexRequest(rights, findIndexRequest(txn))
