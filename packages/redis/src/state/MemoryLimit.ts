import type { Database } from "../keyspace/Database.ts"
import { deleteExpired, evictOne } from "../keyspace/Reclaiming.ts"
import type { Request } from "../protocol/Bytes.ts"
import { ReplyError } from "../protocol/Reply.ts"
import type { Command } from "./Command.ts"
import type { ServerState } from "./ServerState.ts"

/** The warning is repeated only after the use has been below the second share. */
const [warnAbove, rearmBelow] = [0.8, 0.7]

/** Decides whether the running request may grow the key space. */
export class MemoryLimit {
  evictedKeys = 0
  private readonly server: ServerState
  private refusal: string | undefined
  private hasWarned = false

  constructor(server: ServerState) {
    this.server = server
  }

  /** Is called before a request that may grow. Its verdict holds for a whole transaction or script. */
  makeRoom(diskFull: boolean): void {
    const { host, maxMemory, policy } = this.server.options
    const share = this.server.keyspace.usedMemory / maxMemory
    if (share > warnAbove && !this.hasWarned) {
      const consequence = policy === "noeviction" ? "commands that add data fail" : "keys are evicted"
      host.log("warning", `Redis' keys use over 80 % of maxMemory (${maxMemory} bytes). Beyond it, ${consequence}.`)
    }
    this.hasWarned = share > (this.hasWarned ? rearmBelow : warnAbove)
    if (diskFull) this.refusal = "the disk is nearly full"
    else this.refusal = share <= 1 || this.reclaim() ? undefined : "used memory > 'maxmemory'"
  }

  /** Throws `OOM` if there is no room. */
  requireRoom(): void {
    if (this.refusal !== undefined) throw new ReplyError(`OOM command not allowed when ${this.refusal}.`)
  }

  /** Throws `OOM` if the command needs room, and there is none. */
  admit(db: Database, command: Command, request: Request): void {
    if (this.refusal === undefined || command.access !== "grows") return
    // Workers renew their locks by setting the same value again, and could not drain a queue without that.
    const isRenewal = command.name === "set" && db.getIf(request[1]!, "string") === request[2]
    if (!isRenewal) this.requireRoom()
  }

  /** Returns whether it could free enough. */
  private reclaim(): boolean {
    const { keyspace, options: { maxMemory, policy }, pick } = this.server
    while (keyspace.usedMemory > maxMemory) {
      if (deleteExpired(keyspace, 1) > 0) continue
      if (policy === "noeviction" || !evictOne(keyspace, policy === "volatile-lru", pick)) return false
      this.evictedKeys++
    }
    return true
  }
}
