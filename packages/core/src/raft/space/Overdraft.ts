/**
 * Lets workers drain their queues on a full disk. A job must be claimed before it can be deleted, so a leader that
 * refuses data still accepts the txns that begin or end a claim (`jobs/Layout.ts`).
 *
 * Invariant: while one leader refuses data, these txns together add at most `limitBytes` to the keys and values. So a
 * txn that merely looks like a claim cannot use up the reserve.
 */
import { utf8Length } from "../../domain/Bytes.ts"
import type { CommandOf } from "../../domain/Command.ts"
import type { Key } from "../../domain/Entry.ts"
import { decodeCommand } from "../../store/Commands.ts"
import type { StateMachine } from "../../store/StateMachine.ts"

const limitBytes = 256 * 1024
const leaseBytes = 64

interface Accepted {
  readonly index: number
  /** The most that it can add. */
  readonly bytes: number
  readonly keys: ReadonlyArray<Key>
}

const isAboutClaim = ({ guards }: CommandOf<"GuardedTxn">): boolean =>
  guards.some((guard) => guard._tag === "Number" && /\/claim\/[^/]*$/.test(guard.key))

type Machine = Pick<StateMachine, "applied" | "get">

const measure = (machine: Machine, key: Key): number => {
  const entry = machine.get(key)
  return entry === undefined ? 0 : utf8Length(key) + entry.value.length
}

export class Overdraft {
  /** What the applied txns have added. */
  private usedBytes = 0
  private unapplied: Array<Accepted> = []
  /** The last known sizes of the keys that unapplied txns may change. */
  private readonly sizes = new Map<Key, number>()

  /** True if the record may enter the log, at this index. Also tell it of deletes, which pay back. */
  admit(machine: Machine, record: Uint8Array, index: number, isDelete: boolean): boolean {
    const command = decodeCommand(record)
    if (command._tag !== "GuardedTxn" || !isAboutClaim(command)) return isDelete
    this.book(machine)
    const bytes = isDelete ? 0 : record.length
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
