/**
 * Lets workers drain their queues on a full disk. A job must be claimed before it can be deleted, so a leader that
 * refuses data still accepts the txns that begin or end a claim (`formats/JobRecord.ts`).
 *
 * Invariant: while one leader refuses data, these txns together add at most `limitBytes` to the keys and values. So a
 * txn that merely looks like a claim cannot use up the reserve.
 */
import { utf8Length } from "../../domain/Bytes.ts"
import type { ClaimResponse, JobClaim } from "../../domain/calls/JobClaim.ts"
import type { CommandOf } from "../../domain/Command.ts"
import type { Key } from "../../domain/Entry.ts"
import { findQueueOfClaim } from "../../formats/JobKeys.ts"
import { idIn, makeQueueKeys } from "../../formats/JobRecord.ts"
import { decodeCommand } from "../../store/Commands.ts"
import type { StateMachine } from "../../store/StateMachine.ts"
import type { PendingWrite, WriteSettlement } from "../writes/PendingWrite.ts"

const limitBytes = 256 * 1024
const leaseBytes = 64
/** What a claim adds to a `ready` entry, and the longest id that producers write into a key. */
const claimedBytes = ',"claimed":true'.length
const idBytes = 256

interface Accepted {
  readonly index: number
  /** The most that it can add. */
  readonly bytes: number
  readonly keys: ReadonlyArray<Key>
}

/** A txn that adds a job is not among them, even if it carries a claim. */
const isAboutClaim = ({ claim, guards, otherwise, whenHeld }: CommandOf<"GuardedTxn">): boolean =>
  (claim !== undefined && whenHeld.length + otherwise.length === 0) ||
  guards.some((guard) => guard._tag === "Number" && findQueueOfClaim(guard.key) !== undefined)

type Machine = Pick<StateMachine, "applied" | "get">

const measure = (machine: Machine, key: Key): number => {
  const entry = machine.get(key)
  return entry === undefined ? 0 : utf8Length(key) + entry.value.length
}

/** The bytes that the store's claim has added. Without its response, they are estimated from its limit. */
const measureClaim = ({ claimant, limit, queue }: JobClaim, settlement?: WriteSettlement): number => {
  const keys = makeQueueKeys(queue)
  const each = utf8Length(keys.claim + claimant) + claimedBytes
  if (settlement?._tag !== "Applied") {
    return settlement?._tag === "Failed" && settlement.error.applied === "no"
      ? 0
      : limit * (each + idBytes)
  }
  const { responses, succeeded } = settlement.outcome as {
    succeeded?: boolean
    responses?: Array<ClaimResponse> | null
  }
  if (succeeded !== true || responses === undefined) return 0
  const claimed = responses?.at(-1)!.entries.filter(({ key }) => key.startsWith(keys.ready))
  return claimed?.reduce((sum, { key }) => sum + each + utf8Length(idIn(key)), 0) ?? limit * (each + idBytes)
}

export class FullDiskAllowance {
  /** What the applied txns have added. */
  private usedBytes = 0
  private unapplied: Array<Accepted> = []
  /** The last known sizes of the keys that unapplied txns may change. */
  private readonly sizes = new Map<Key, number>()

  /** True if the record may enter the log, at this index. Also tell it of deletes, which pay back. */
  admit(machine: Machine, write: PendingWrite, index: number, isDelete: boolean): boolean {
    const { record, settle } = write
    const command = decodeCommand(record)
    if (command._tag !== "GuardedTxn" || !isAboutClaim(command)) return isDelete
    this.book(machine)
    const { claim } = command
    const bytes = isDelete ? 0 : record.length + (claim === undefined ? 0 : measureClaim(claim))
    // Claims leave half for the txns that end them.
    const limit = command.whenHeld.some(({ _tag }) => _tag === "Delete") ? limitBytes : limitBytes / 2
    if (!isDelete && this.unapplied.reduce((sum, one) => sum + one.bytes, this.usedBytes + bytes) > limit) {
      return false
    }
    const keys = [...command.whenHeld, ...command.otherwise].flatMap((op) =>
      "key" in op && op._tag !== "Get" ? [op.key] : []
    )
    for (const key of keys) if (!this.sizes.has(key)) this.sizes.set(key, measure(machine, key))
    if (command.grant !== undefined) this.usedBytes += leaseBytes
    this.unapplied.push({ index, bytes, keys })
    // The store chooses the keys of a claim, so only its outcome shows them.
    if (claim !== undefined) {
      write.settle = (settlement) => {
        this.usedBytes += measureClaim(claim, settlement)
        settle(settlement)
      }
    }
    return true
  }

  private book(machine: Machine): void {
    if ((this.unapplied[0]?.index ?? Infinity) > machine.applied) return
    this.unapplied = this.unapplied.filter(({ index }) => index > machine.applied)
    const open = new Set(this.unapplied.flatMap(({ keys }) => keys))
    for (const [key, before] of this.sizes) {
      const size = measure(machine, key)
      this.usedBytes += size - before
      if (open.has(key)) this.sizes.set(key, size)
      else this.sizes.delete(key)
    }
    this.usedBytes = Math.max(0, this.usedBytes)
  }
}
