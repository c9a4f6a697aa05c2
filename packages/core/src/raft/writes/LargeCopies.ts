/**
 * Keeps the copies of a large write out of a leader's log.
 *
 * A client that waits long repeats its write at other nodes. Its session makes that harmless, but each copy would be
 * sent to all followers again, just when the leader's link is too slow for one. So a copy waits for the entry of the
 * first, or gets the answer that the session remembers.
 *
 * Invariant: a copy gets the outcome and the index of an entry with its session and sequence. A follower takes the
 * responses of a txn from its own execution of that index.
 */
import { compareBytes } from "../../domain/Bytes.ts"
import { type LogEntry, recordHeaderBytes } from "../../domain/LogEntry.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { sequenceOf, sessionOf } from "../../formats/RecordCodec.ts"
import { kindOf } from "../../formats/RecordHeader.ts"
import { peekAnswer } from "../../store/ExactlyOnce.ts"
import type { NodeState } from "../roles/NodeState.ts"
import type { PendingWrite } from "./PendingWrite.ts"

/** It is cheaper to log the copies of smaller records than to note each record. */
const largeBytes = 1024
/** Copies stay in memory until the entry is applied. Further ones enter the log, which has a limit. */
const maxWaiting = 8
/** On a slow link, this many large writes take longer than a call may. */
const maxNoted = 1024

const nameIfLarge = (record: Uint8Array): string | null =>
  record.length < largeBytes || sessionOf(record) === 0 ? null : `${sessionOf(record)}:${sequenceOf(record)}`

const hasSameCommand = (a: Uint8Array, b: Uint8Array): boolean =>
  kindOf(a) === kindOf(b) && compareBytes(a.subarray(recordHeaderBytes), b.subarray(recordHeaderBytes)) === 0

export class LargeCopies {
  private readonly node: NodeState
  /** This leader's latest large entries. */
  private readonly logged = new Map<string, { readonly index: LogIndex; waiting: number }>()

  constructor(node: NodeState) {
    this.node = node
  }

  note({ index, record }: LogEntry): void {
    const name = nameIfLarge(record)
    if (name === null || this.logged.has(name)) return
    if (this.logged.size === maxNoted) this.logged.delete(this.logged.keys().next().value!)
    this.logged.set(name, { index, waiting: 0 })
  }

  /** Returns true if the write needs no entry of its own. */
  absorb(write: PendingWrite): boolean {
    const name = nameIfLarge(write.record)
    if (name === null) return false
    const { log, machine, term, writes } = this.node
    const first = this.logged.get(name)
    if (first === undefined) return false
    if (first.index <= machine.applied) {
      const outcome = peekAnswer(machine, write.record)
      if (outcome !== null) writes.settle(write, { _tag: "Applied", index: first.index, outcome })
      return outcome !== null
    }
    const entry = log.entryAt(first.index)
    if (!entry || !hasSameCommand(entry.record, write.record) || ++first.waiting > maxWaiting) return false
    writes.log(write, first.index, term)
    return true
  }
}
