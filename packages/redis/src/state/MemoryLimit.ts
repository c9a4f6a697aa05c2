import type { Database } from "../keyspace/Database.ts"
import { deleteExpired, evictOne } from "../keyspace/Reclaiming.ts"
import type { Request } from "../protocol/Bytes.ts"
import { MiB } from "../protocol/Limits.ts"
import { ReplyError } from "../protocol/Reply.ts"
import { ampleRoom, isContainerFull, type Room } from "./Capacity.ts"
import type { Command } from "./Command.ts"
import type { ServerState } from "./ServerState.ts"

/** The warning is repeated only after the use has been below the second share. */
const [warnAbove, rearmBelow] = [0.8, 0.7]
const roomWarningMs = 600_000
/**
 * When the container becomes full, the keys may grow by this much. At its pace, that lasts until the owner has moved.
 */
const graceBytes = MiB
/** In a shortage, freed space can be used again up to half of the free memory, and always up to this size. */
const leastReusableBytes = 16 * MiB

/** Decides whether the running request may grow the key space. */
export class MemoryLimit {
  evictedKeys = 0
  refusedWrites = 0
  maxMemory: number
  room: Room = ampleRoom
  private readonly server: ServerState
  /** The keys may grow up to here. It is above `room.keyBytes` during a shortage. */
  private ceiling = Infinity
  private refusal: string | undefined
  private hasFailedToReclaim = false
  private hasWarned = false
  private roomWarnedAt = -Infinity

  constructor(server: ServerState) {
    this.server = server
    this.maxMemory = server.options.maxMemory
  }

  /** What counts toward `maxMemory`. */
  get used(): number {
    return this.server.keyspace.measure("bytes")
  }

  /** The limit for which a request that grows gets `OOM`, if there is one. It ends as soon as keys are deleted. */
  get shortage(): "maxMemory" | "room" | undefined {
    if (this.server.options.policy !== "noeviction" && !this.hasFailedToReclaim) return undefined
    if (this.used > this.maxMemory) return "maxMemory"
    return this.used > this.ceiling ? "room" : undefined
  }

  /**
   * Is called before each batch. A shortage fixes the ceiling at the size that the keys have when it begins (I211). So
   * it evicts no keys in bulk, and neither does a smaller owner.
   */
  takeRoom(room: Room): void {
    const isFixed = this.ceiling > this.room.keyBytes
    const growth = isFixed ? Math.max(room.freeBytes / 2, leastReusableBytes) : isContainerFull(room) ? graceBytes : 0
    this.ceiling = Math.max(room.keyBytes, Math.min(this.ceiling, this.used + growth))
    this.room = room
  }

  /** Is called before a request that may grow. Its verdict holds for a whole transaction or script. */
  makeRoom(diskFull: boolean): void {
    this.warn(this.used)
    this.refusal = diskFull ? "the disk is nearly full" : this.reclaim()
    if (!diskFull) this.hasFailedToReclaim = this.refusal !== undefined
  }

  /** Throws `OOM` if there is no room. */
  requireRoom(): void {
    if (this.refusal !== undefined) this.refuse(this.refusal)
  }

  /**
   * Throws `OOM` only far above the limit. A full stream can be drained only if its entries are delivered first, and
   * their pending entries may take several times the stream's own memory.
   */
  requireSpareRoom(): void {
    const limit = Math.min(this.maxMemory, this.ceiling)
    const isFull = this.used > limit + Math.max(limit / 8, MiB)
    if (isFull) this.refuse("used memory > 'maxmemory': acknowledge the pending entries of consumer groups first")
  }

  /** Throws `OOM` if the command needs room, and there is none. */
  admit(db: Database, command: Command, request: Request): void {
    if (this.refusal === undefined || command.access !== "grows") return
    // Workers renew their locks by setting the same value again, and could not drain a queue without that.
    const isRenewal = command.name === "set" && db.getIf(request[1]!, "string") === request[2]
    if (!isRenewal) this.requireRoom()
  }

  private refuse(reason: string): never {
    this.refusedWrites++
    throw new ReplyError(`OOM command not allowed when ${reason}.`)
  }

  private warn(bytes: number): void {
    const { keyspace: { now }, options: { host, policy } } = this.server
    const consequence = policy === "noeviction" ? "commands that add data fail" : "keys are evicted"
    const { maxMemory } = this
    const share = bytes / maxMemory
    if (share > warnAbove && !this.hasWarned) {
      host.log("warning", `Redis' keys use over 80 % of maxMemory (${maxMemory} bytes). Beyond it, ${consequence}.`)
    }
    this.hasWarned = share > (this.hasWarned ? rearmBelow : warnAbove)
    if (bytes <= this.ceiling || Math.abs(now - this.roomWarnedAt) < roomWarningMs) return
    this.roomWarnedAt = now
    host.log(
      "warning",
      `Redis' keys cannot grow beyond ${bytes} bytes, because ${this.room.reason}, so ${consequence}. ` +
        "Give the process more memory, or lower redis.maxMemory."
    )
  }

  /** Returns the reason if it could not free enough. */
  private reclaim(): string | undefined {
    const { keyspace, options: { policy }, pick } = this.server
    while (true) {
      const { used } = this
      const isOverLimit = used > this.maxMemory
      if (!isOverLimit && used <= this.ceiling) return undefined
      if (deleteExpired(keyspace, 1) > 0) continue
      if (policy === "noeviction" || !evictOne(keyspace, policy === "volatile-lru", pick)) {
        return isOverLimit ? "used memory > 'maxmemory'" : this.room.reason
      }
      this.evictedKeys++
    }
  }
}
