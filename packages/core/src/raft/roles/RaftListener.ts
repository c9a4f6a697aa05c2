/**
 * The events of Raft for the subjects that are built on it. `node/Assembly.ts` connects them.
 *
 * The methods run inside a turn, on the path of every write. They must be cheap, and must not change Raft's state.
 */
import type { LogEntry } from "../../domain/LogEntry.ts"
import type { LogIndex } from "../../domain/Position.ts"

export interface RaftListener {
  /** An entry was added to the log. A later leader may replace it. */
  readonly appended: (entry: LogEntry) => void
  /** A write to the disk has completed. The log is durable up to `index`. */
  readonly persisted: (index: LogIndex) => void
  /** The commit index has risen. */
  readonly committed: (index: LogIndex) => void
  /** The turn has applied its entries and answered its callers. The state is consistent. */
  readonly turnEnded: () => void
}
