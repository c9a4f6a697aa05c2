/**
 * The writes that this node has forwarded: how many bytes are in flight to the leader, how long its replies take, and
 * which of the writes an applied entry belongs to.
 *
 * A write in a session needs no reply from the leader, since this node learns the outcome when it applies the entry. So
 * such a write is not sent again only because its reply is late. That would give a slow leader everything twice, and
 * make it slower.
 *
 * Invariant: `bytes` is the size of the writes that went to the current leader and wait for its reply.
 */
import { CopySchedule } from "../../domain/calls/CopySchedule.ts"
import { commandKind } from "../../domain/Command.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"
import { digestOf, sequenceOf, sessionOf } from "../../formats/RecordCodec.ts"
import type { PendingWrite } from "./PendingWrite.ts"

const none: ReadonlyArray<PendingWrite> = []

export class ForwardedWrites {
  bytes = 0
  /** True from a change of the leader, or of the link to it, until the leader is asked about these writes. */
  mayBeLost = false
  /** The smoothed time from sending a write to its reply, in milliseconds. It begins anew once nothing is in flight. */
  private answerMs = 0
  private readonly windowBytes: number
  private byId = new Map<number, PendingWrite>()
  /** Unsettled writes of this node's own session, by number. */
  private numbered = new Map<number, PendingWrite>()
  /** Unsettled writes of clients' sessions, by session and number. A client may have sent one again. */
  private readonly keyed = new Map<string, ReadonlyArray<PendingWrite>>()
  private readonly copySchedule = new CopySchedule()

  /** At most `windowBytes` are in flight, or a single write. */
  constructor(windowBytes: number) {
    this.windowBytes = windowBytes
  }

  /** The number of references to writes. */
  get places(): number {
    return this.byId.size + this.numbered.size + this.keyed.size
  }

  /** True if a write of this size may be sent now. */
  takes(bytes: number): boolean {
    return this.bytes === 0 || this.bytes + bytes <= this.windowBytes
  }

  /** The write was sent to the leader of `term`. */
  add(write: PendingWrite, now: number): void {
    if (this.bytes === 0) this.answerMs = 0
    write.sentAt = now
    write.weight = write.record.length
    this.bytes += write.weight
    if (this.copySchedule.isDue(this.byId.size)) {
      this.byId = new Map(this.byId)
      this.numbered = new Map(this.numbered)
    }
    this.byId.set(write.requestId, write)
    if (write.sequence !== 0) this.numbered.set(write.sequence, write)
    else if (sessionOf(write.record) !== 0) {
      const name = nameOf(write.record)
      const copies = this.keyed.get(name) ?? none
      if (!copies.includes(write)) this.keyed.set(name, [...copies, write])
    }
  }

  /** The write was refused, but an earlier copy may be in the log. It keeps waiting, and nothing of it is in flight. */
  keep(write: PendingWrite): void {
    this.byId.set(write.requestId, write)
  }

  /** True if a write waits for the reply with this id. */
  awaits(id: number): boolean {
    return this.byId.has(id)
  }

  /** Takes the write with this id, for its reply. */
  take(id: number, now: number): PendingWrite | undefined {
    const write = this.byId.get(id)
    if (write === undefined) return undefined
    if (write.weight > 0) this.answerMs += (now - write.sentAt - this.answerMs) / 8
    this.remove(write)
    return write
  }

  /** The write waits for no reply any more. Its outcome is still recognized when its entry is applied. */
  remove(write: PendingWrite): void {
    if (this.byId.get(write.requestId) === write) this.byId.delete(write.requestId)
    this.bytes -= write.weight
    write.weight = 0
  }

  /** The write is settled, or begins anew. */
  forget(write: PendingWrite): void {
    this.remove(write)
    if (write.sequence !== 0) this.numbered.delete(write.sequence)
    else if (this.keyed.size > 0) {
      const name = nameOf(write.record)
      const others = this.keyed.get(name)?.filter((other) => other !== write) ?? none
      if (others.length > 0) this.keyed.set(name, others)
      else this.keyed.delete(name)
    }
  }

  /** The write that this entry contains, and its copies. */
  find({ kind, record }: LogEntry): ReadonlyArray<PendingWrite> {
    if (this.numbered.size === 0 && this.keyed.size === 0) return none
    const session = sessionOf(record)
    // A request for a write's outcome carries the same number.
    if (session === 0 || kind === commandKind.Seal) return none
    const write = this.numbered.get(sequenceOf(record))
    if (write !== undefined && sessionOf(write.record) === session) return [write]
    if (this.keyed.size === 0) return none
    // A client may have used one number for two commands.
    return this.keyed.get(nameOf(record))?.filter((keyed) => digestOf(keyed.record) === digestOf(record)) ?? none
  }

  /** There is a new leader. Bytes in flight to the old one no longer count. */
  beginAnew(): void {
    this.bytes = 0
    for (const write of this.byId.values()) write.weight = 0
  }

  /** How long the leader currently takes to reply, in milliseconds; 0 if nothing is in flight. */
  answerTime(now: number): number {
    for (const oldest of this.byId.values()) if (oldest.weight > 0) return Math.max(this.answerMs, now - oldest.sentAt)
    return 0
  }

  /** The writes without a reply, oldest first. */
  all(): Iterable<PendingWrite> {
    return this.byId.values()
  }

  clear(): void {
    this.byId.clear()
    this.numbered.clear()
    this.keyed.clear()
    this.bytes = 0
  }
}

const nameOf = (record: Uint8Array): string => `${sessionOf(record)} ${sequenceOf(record)}`
