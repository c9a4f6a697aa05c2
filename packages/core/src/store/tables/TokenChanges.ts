/** Follows the changes of tokens on one node, from its log to its state. This is not replicated. */
import { commandKind } from "../../domain/Command.ts"
import type { LogEntry } from "../../domain/LogEntry.ts"

export class TokenChanges {
  /** The log has no change of tokens above this index. */
  lastLogged = 0
  /** They are called while the node applies entries, and must not throw. */
  readonly listeners = new Set<() => void>()

  logged({ index, kind }: LogEntry): void {
    if (kind === commandKind.CreateToken || kind === commandKind.RevokeToken) this.lastLogged = index
  }

  /** An entry or a snapshot has changed the tokens of the state. */
  applied(): void {
    for (const listener of this.listeners) listener()
  }
}
