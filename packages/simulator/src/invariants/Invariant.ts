/**
 * A property that holds at every step. Each invariant is a small object that receives events and reports violations.
 * Events without a method cost nothing. `docs/internals/invariants.md` lists them with their place in the paper.
 */
import type { DurableClaim, HardState, LogEntry, LogId, LogIndex, NodeId, Outcome, PeerMessage } from "@distkv/core"
import type { NodeView } from "@distkv/core/internal/simulator"
import type { Mark, NodeRecord, Snapshot } from "./GlobalView.ts"

export interface Invariant {
  readonly id: string
  readonly title: string
  /** A process has started with the content of its disk. */
  readonly started?: (node: NodeRecord) => void
  /** Entries will be appended to the log in memory, which is still unchanged. */
  readonly appending?: (node: NodeRecord, view: NodeView, entries: ReadonlyArray<LogEntry>) => void
  /** Entries were appended; `replaced` are the entries that they replaced. */
  readonly appended?: (
    node: NodeRecord,
    view: NodeView,
    entries: ReadonlyArray<LogEntry>,
    replaced: ReadonlyArray<Mark>
  ) => void
  /** A snapshot that ends at `last` has replaced the node's log and state. */
  readonly installed?: (node: NodeRecord, last: LogId) => void
  readonly applied?: (node: NodeRecord, view: NodeView, entry: LogEntry, outcome: Outcome) => void
  /** A batch has ended. `before` is the state after the previous batch; null for the first batch of a run. */
  readonly stepped?: (node: NodeRecord, view: NodeView, before: Snapshot | null) => void
  /** The node has become leader of `view.term`. Called before it is recorded as that term's leader. */
  readonly elected?: (node: NodeRecord, view: NodeView) => void
  readonly sent?: (node: NodeRecord, to: NodeId, message: PeerMessage, claim: DurableClaim | undefined) => void
  /** A hard state has become durable. */
  readonly hardState?: (node: NodeRecord, before: HardState | null, after: HardState) => void
  /** The durable log has changed from `from` on; `removed` are the previous entries. */
  readonly written?: (node: NodeRecord, from: LogIndex, removed: ReadonlyArray<LogEntry>) => void
}
