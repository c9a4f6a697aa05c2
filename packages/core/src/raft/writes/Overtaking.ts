/**
 * Decides which small writes may pass those that wait for memory, so that an import does not delay locks and sessions.
 *
 * Invariants:
 *
 * - A write passes none with which it shares a key or a lease.
 * - A revocation passes none at all. It may release a lock, and nothing tells which writes that lock protects.
 */
import { findFootprint } from "../../domain/calls/Footprint.ts"
import type { Command } from "../../domain/Command.ts"
import { compareKeys } from "../../domain/Entry.ts"
import { isWithin, type KeyInterval } from "../../domain/KeyInterval.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import { decodeCommand } from "../../store/Commands.ts"
import type { KeyExpiry } from "../../store/expiry/KeyExpiry.ts"
import { deletionBytes, estimateRecordMemory } from "../../store/keys/CheckpointMemory.ts"
import type { PendingWrite } from "./PendingWrite.ts"

/** A small write has at most so many bytes and keys, and no range. */
const smallBytes = 4096
export const smallKeys = 8
/** What the comparison with one waiting write takes of the reserve. That bounds the work behind a long queue. */
const comparisonBytes = 16

/** These commands have no keys, and may pass. Others without keys wait, but hold up nobody. */
const opening: ReadonlySet<Command["_tag"]> = new Set(["OpenSession", "OpenOwnedSession", "GrantLease"])

/** What is kept of a waiting write. Ranges stand for its keys, which would take more memory than its record does. */
interface Bounds {
  readonly ranges: ReadonlyArray<KeyInterval>
  readonly leases: ReadonlySet<LeaseId>
}

interface Touched extends Bounds {
  readonly keys: ReadonlyArray<string>
  /** The estimated memory of a small write; null for any other. */
  readonly smallMemory: number | null
  readonly isRevocation?: true
}

const listLeases = (command: Command): ReadonlySet<LeaseId> => {
  const parts = command._tag === "GuardedTxn"
    ? [...command.whenHeld, ...command.otherwise, command.grant, command.claim]
    : command._tag === "NestedTxn"
    ? command.steps.map(({ operation }) => operation)
    : [command]
  const named = parts.map((part) => part && ("leaseId" in part ? part.leaseId : "lease" in part ? part.lease : null))
  return new Set(named.filter((lease) => lease != null))
}

const findTouched = ({ record }: PendingWrite, ends: KeyExpiry): Touched => {
  const command = decodeCommand(record)
  const [leases, memory] = [listLeases(command), estimateRecordMemory(record)]
  // The keys of a lease count, so that later writes to them stay behind its revocation.
  if (command._tag === "EndLease" && ends.countOf(command.lease) <= smallKeys) {
    const keys = ends.keysOf(command.lease)
    return { keys, leases, ranges: [], smallMemory: memory + keys.length * deletionBytes, isRevocation: true }
  }
  const footprint = findFootprint(command)
  if (footprint === undefined) {
    return { keys: [], leases, ranges: [], smallMemory: opening.has(command._tag) ? memory : null }
  }
  const { changed, ranges, read } = footprint
  const keys = [...changed, ...read]
  const isSmall = record.length <= smallBytes && keys.length <= smallKeys && ranges.length === 0
  return { keys, leases, ranges, smallMemory: isSmall ? memory : null }
}

const toBounds = ({ keys, leases, ranges }: Touched): Bounds => {
  if (keys.length === 0) return { leases, ranges }
  const lowest = keys.reduce((a, b) => compareKeys(a, b) < 0 ? a : b)
  const highest = keys.reduce((a, b) => compareKeys(a, b) > 0 ? a : b)
  return { leases, ranges: [...ranges, { from: lowest, to: `${highest}\0` }] }
}

export class Overtaking {
  /** The estimated memory that further small writes may take. */
  reserveBytes = 0
  private readonly bounds = new WeakMap<PendingWrite, Bounds>()

  hasHeld(write: PendingWrite): boolean {
    return this.bounds.has(write)
  }

  /** True if the write may pass the waiting ones. It is charged to the reserve then. A write is judged only once. */
  admit(write: PendingWrite, waiting: ReadonlyArray<PendingWrite>, ends: KeyExpiry): boolean {
    if (this.hasHeld(write)) return false
    const touched = findTouched(write, ends)
    const { smallMemory } = touched
    const blocks = (earlier: PendingWrite): boolean => this.mayShare(earlier, touched, ends)
    if (smallMemory === null || this.reserveBytes <= 0 || waiting.findLast(blocks) !== undefined) {
      // Keeping this spares the next small write from decoding the whole queue in one turn.
      this.bounds.set(write, toBounds(touched))
      return false
    }
    this.reserveBytes -= smallMemory
    return true
  }

  private mayShare(earlier: PendingWrite, { isRevocation, keys, leases }: Touched, ends: KeyExpiry): boolean {
    this.reserveBytes -= comparisonBytes
    if (earlier.phase !== "Parked") return false
    if (isRevocation) return true
    let bounds = this.bounds.get(earlier)
    if (bounds === undefined) this.bounds.set(earlier, bounds = toBounds(findTouched(earlier, ends)))
    for (const lease of leases) if (bounds.leases.has(lease)) return true
    return bounds.ranges.some((range) => keys.some((key) => isWithin(range, key)))
  }
}
