import { sizeOfItem } from "../keyspace/Memory.ts"
import type { Request } from "../protocol/Bytes.ts"
import { formatSize, requestLimits } from "../protocol/Limits.ts"
import { fail } from "../protocol/Reply.ts"
import type { Command } from "./Command.ts"

/** The requests between `MULTI` and `EXEC`. */
export class Transaction {
  readonly queued: Array<{ readonly command: Command; readonly request: Request }> = []
  /** A request could not be queued, so `EXEC` will abort. */
  refused = false
  private bytes = 0

  add(command: Command, request: Request, maxBytes: number = requestLimits.bytes): void {
    for (const word of request) this.bytes += sizeOfItem(word)
    if (this.bytes > maxBytes) {
      fail(`The transaction is too large: split it into several of ${formatSize(maxBytes)} at most`)
    }
    this.queued.push({ command, request })
  }
}
