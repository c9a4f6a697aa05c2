/**
 * Plays one role after another. Only this fiber changes a node's Raft state.
 *
 * A role's timer and its fibers for peers live in the role's scope and end with it. Unread messages go to the next
 * role.
 */
import { Effect, FiberMap, Queue, type Scope } from "effect"
import type { StorageFailed } from "../../DistKvError.ts"
import type { NodeId } from "../../domain/Identity.ts"
import type { LogIndex } from "../../domain/Position.ts"
import { LogStore } from "../../ports/LogStore.ts"
import { warnOfSlowdowns } from "../catchup/SlowdownWarning.ts"
import { warnOfFlawedIndexes } from "../indexes/FillingWarnings.ts"
import { suspicionTimer } from "../timing/Suspicion.ts"
import { Candidate } from "./Candidate.ts"
import type { Leader, ReadForPeer } from "./Leader.ts"
import type { NodeMessage } from "./NodeMessage.ts"
import type { NodeState } from "./NodeState.ts"
import { Outsider } from "./Outsider.ts"
import { earlyElectionTimer, electionTimer, heartbeatTimer, quorumTimer } from "./Timers.ts"
import type { RoleBehaviour } from "./Turn.ts"

/** Creates the roles that need more than Raft's state. */
export interface Roles {
  readonly follow: () => RoleBehaviour
  readonly lead: (readForPeer: ReadForPeer) => Leader
}

type Inbox = Queue.Queue<NodeMessage>

/** The most bytes read from the log at once for a follower that needs entries no longer in memory. */
const catchUpBytes = 1024 * 1024

export const play = Effect.fnUntraced(function*(
  node: NodeState,
  roles: Roles,
  inbox: Inbox
): Effect.fn.Return<never, StorageFailed, LogStore> {
  while (true) {
    const role = node.role
    yield* Effect.scoped(
      role === "Leader"
        ? lead(node, roles, inbox)
        : role === "Candidate"
        ? campaign(node, inbox)
        : follow(node, roles, inbox)
    )
    yield* Effect.logDebug(`${node.id} ${role} -> ${node.role} in term ${node.term}`)
  }
})

const follow = Effect.fnUntraced(function*(
  node: NodeState,
  roles: Roles,
  inbox: Inbox
): Effect.fn.Return<void, never, Scope.Scope> {
  yield* Effect.forkScoped(electionTimer(node))
  yield* Effect.forkScoped(earlyElectionTimer(node))
  yield* Effect.forkScoped(suspicionTimer(node))
  yield* pump(node, inbox, node.clusterId === null ? new Outsider(node) : roles.follow())
})

const campaign = Effect.fnUntraced(
  function*(node: NodeState, inbox: Inbox): Effect.fn.Return<void, never, Scope.Scope> {
    const candidate = new Candidate(node)
    yield* Effect.forkScoped(electionTimer(node))
    yield* Effect.forkScoped(earlyElectionTimer(node))
    yield* pump(node, inbox, candidate)
  }
)

const lead = Effect.fnUntraced(function*(
  node: NodeState,
  roles: Roles,
  inbox: Inbox
): Effect.fn.Return<void, StorageFailed, Scope.Scope | LogStore> {
  const store = yield* LogStore
  const peers = yield* FiberMap.make<NodeId, void, StorageFailed>()
  const fork = yield* FiberMap.runtime(peers)()
  const readForPeer = (id: NodeId, from: LogIndex) => {
    fork(
      id,
      store.read(from, node.log.last, catchUpBytes).pipe(
        Effect.map((entries) => node.parts.offer({ _tag: "EntriesRead", to: id, entries }))
      )
    )
  }
  const leader = roles.lead(readForPeer)
  yield* Effect.forkScoped(heartbeatTimer(node, (now) => leader.maySkipBeat(now)))
  yield* Effect.forkScoped(quorumTimer(node, () => leader.quorumLateAt))
  yield* Effect.forkScoped(warnOfSlowdowns(node))
  yield* Effect.forkScoped(warnOfFlawedIndexes(node))
  // If a peer's fiber fails, the log is damaged. That ends the node, not only the fiber.
  yield* Effect.raceFirst(pump(node, inbox, leader), Effect.andThen(FiberMap.join(peers), Effect.never))
  leader.end()
  if (leader.resignation !== null) yield* Effect.logWarning(`no longer leads: ${leader.resignation}`)
})

/** Gives a role its messages until it asks for another role. */
const pump = Effect.fnUntraced(function*(node: NodeState, inbox: Inbox, role: RoleBehaviour): Effect.fn.Return<void> {
  const { turn } = node
  // Sends what the role has prepared in its constructor, such as requests for votes.
  role.endTurn()
  while (turn.next === null) {
    node.conditions.check()
    let messages = turn.takeRest()
    if (messages.length === 0) {
      messages = yield* Queue.takeAll(inbox)
      node.parts.admission.emptied()
    }
    turn.run(role, messages)
    if (turn.hasMore) yield* Effect.yieldNow
  }
  node.role = turn.takeNext()!
})
