/** Connects a node's Raft state with the subjects built on it: watches, the store's clock, traces and tokens. */
import { StoreClock } from "../raft/leases/StoreClock.ts"
import { Follower } from "../raft/roles/Follower.ts"
import { Leader } from "../raft/roles/Leader.ts"
import { type NodeParts, NodeState } from "../raft/roles/NodeState.ts"
import type { Roles } from "../raft/roles/play.ts"
import { WatchedRanges } from "../raft/watches/WatchedRanges.ts"
import { Watches } from "../raft/watches/Watches.ts"
import { WriteTraces } from "../raft/writes/WriteTraces.ts"
import type { Spans } from "../Spans.ts"

export interface Assembly {
  readonly state: NodeState
  readonly roles: Roles
  readonly watches: Watches
  readonly storeClock: StoreClock
}

/** `spans` is null if the node has no tracer. */
export const assemble = (parts: NodeParts, spans: Spans | null): Assembly => {
  const { log, machine: { tokenChanges } } = parts
  const traces = new WriteTraces(spans, parts.id)
  const storeClock = new StoreClock(parts.clockDrift, parts.clock())
  const state = new NodeState(parts, {
    appended: (entry) => tokenChanges.logged(entry),
    persisted: (index) => traces.durable.reach(index, log),
    committed: (index) => traces.committed.reach(index, log),
    turnEnded: () => watches.endTurn()
  })
  const watches: Watches = new Watches(state)
  const roles: Roles = {
    follow: () => new Follower(state, storeClock, new WatchedRanges(watches)),
    lead: (readForPeer) => new Leader(state, storeClock, traces, readForPeer)
  }
  return { state, roles, watches, storeClock }
}
