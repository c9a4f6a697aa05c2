import { sizeOfItem } from "../keyspace/Memory.ts"
import type { Request } from "../protocol/Bytes.ts"
import { requestLimits } from "../protocol/Limits.ts"
import { fail } from "../protocol/Reply.ts"
import type { Command } from "./Command.ts"

/** The requests between `MULTI` and `EXEC`. */
export class Transaction {
  readonly queued: Array<{ readonly command: Command; readonly request: Request }> = []
  /** A request could not be queued, so `EXEC` will abort. */
  refused = false
  private bytes = 0

  add(command: Command, request: Request): void {
    for (const word of request) this.bytes += sizeOfItem(word)
    if (this.bytes > requestLimits.bytes) fail("The transaction is too large: split it into several")
    this.queued.push({ command, request })
  }
}
