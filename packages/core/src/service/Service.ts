/** The `DistKv` service over a running node. */
import { Effect, Stream } from "effect"
import type { DistKv, Status } from "../DistKv.ts"
import type { Shutdown } from "../DistKvError.ts"
import { capture } from "../domain/calls/Capture.ts"
import type { ClusterReport } from "../domain/MemberReport.ts"
import { levelOf } from "../domain/Membership.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { leaseOver } from "../recipes/leases/HeldLease.ts"
import { modifyOver } from "../recipes/Modify.ts"
import { withRecipes } from "../recipes/Recipes.ts"
import { makeShedCounter } from "../recipes/waiting/ShedCounter.ts"
import { beginLeaving, expectClose } from "../replicas/Leaving.ts"
import { withCapturedArguments } from "../requests/CapturedCalls.ts"
import { deadlineOf } from "../requests/Requests.ts"
import { placeOf } from "../requests/SessionChecks.ts"
import { deleteCommand, setCommand } from "../requests/WriteChecks.ts"
import { addAccess } from "./access/Access.ts"
import { KnownTokens } from "./access/KnownTokens.ts"
import * as Administration from "./Administration.ts"
import { makeHistorySpace } from "./backend/HistorySpace.ts"
import { makeInstantReads } from "./backend/InstantReads.ts"
import { type NodeCalls, type ServerCalls, withNodeCalls } from "./backend/NodeCalls.ts"
import { backup } from "./Backup.ts"
import { Calls } from "./Calls.ts"
import { LeaderReports } from "./LeaderReports.ts"
import { keepAllAlive, makeLeaseCalls } from "./LeaseCalls.ts"
import { makeLeaseQuestions } from "./LeaseQuestions.ts"
import { makeNestedCall } from "./NestedTxns.ts"
import { memberStatuses, nextChange, readMetrics, readStatus } from "./NodeStatus.ts"
import { withOwnValues } from "./RangeCopies.ts"
import { makeDirectGet, makeRangeCopies, makeReads } from "./Reads.ts"
import { makeDirectTxn, txnOver } from "./Txns.ts"
import { makeFeeds } from "./WatchFeeds.ts"
import { watchOver } from "./WatchStreams.ts"
import { makeWrites, toDeleteResult, toSetResult } from "./Writes.ts"

/** Copies a part of a node's state unless it is closed. A node that has failed still answers. */
const whileOpen = (node: RaftNode) => <A>(look: () => A): Effect.Effect<A, Shutdown> =>
  Effect.suspend(() => {
    const refusal = node.refusal()
    return refusal?._tag === "Shutdown" ? Effect.fail(refusal) : Effect.succeed(capture(look()))
  })

const makeNodeCalls = (
  node: RaftNode,
  calls: Calls,
  valueBytes: number,
  others: ServerCalls & Pick<NodeCalls, "txn" | "withOwnBacklogs" | "withShare">
): NodeCalls => ({
  ...others,
  nestedTxn: makeNestedCall(node, calls),
  holdsWrites: () => !calls.turns.isIdle,
  countRefusal: (reason) => void node.state.parts.admission.refusals[reason]++,
  readLevel: () => levelOf(node.state.machine.membership),
  instantReads: makeInstantReads(node, makeDirectGet(node, calls)),
  historySpace: makeHistorySpace(node),
  get: makeDirectGet(node, calls),
  set: (key, value, options, done) =>
    calls.beginWrite(
      setCommand(key, value, options, valueBytes),
      deadlineOf("set", options),
      toSetResult(options),
      placeOf(options),
      done
    ),
  delete: (key, options, done) =>
    calls.beginWrite(
      deleteCommand(key, options),
      deadlineOf("delete", options),
      toDeleteResult(options),
      placeOf(options),
      done
    ),
  summary: () => {
    const { clusterId, id, isStalled, leader, machine, term } = node.state
    return { nodeId: id, clusterId, term, leader: isStalled ? null : leader, revision: machine.revision }
  },
  compactRevision: () => node.state.machine.counters.compactRevision,
  durations: calls.counters.durations,
  nextChange: () => nextChange(node.state),
  expectClose: expectClose(node),
  confirmClose: () => node.state.replica === null ? undefined : beginLeaving(node.state.replica),
  beginClose: Effect.suspend(() => node.state.replica?.beginClose ?? Effect.void),
  expectsClose: () => node.state.replica?.isLeaving === true
})

/** The parts that the services of all credentials have in common. */
interface Common {
  readonly known: KnownTokens
  readonly reports: LeaderReports
  readonly readRedis: (() => Status["redis"]) | undefined
}

/** Makes the service of a running node. */
export const make = (node: RaftNode, readRedis?: Common["readRedis"]): DistKv["Service"] => {
  const calls = new Calls(node)
  const known = new KnownTokens(node.state, calls)
  return makeService(node, calls, { known, reports: new LeaderReports(node), readRedis })
}

const makeService = (node: RaftNode, calls: Calls, common: Common): DistKv["Service"] => {
  const { state } = node
  const { valueBytes } = state.parts.limits
  const ifOpen = whileOpen(node)
  const status = (report?: ClusterReport | null) => {
    const redis = common.readRedis?.()
    return { ...readStatus(state, node.refusal() !== null, node.isClosing(), report), ...(redis && { redis }) }
  }
  const entryCalls = { ...makeReads(node, calls), ...makeWrites(calls, valueBytes) }
  const renewals = makeLeaseQuestions(node, true)
  const leases = makeLeaseCalls(node, calls, renewals)
  const txn = makeDirectTxn(node, calls, valueBytes)
  const servedCopy = makeRangeCopies(node, calls)
  const copy: typeof servedCopy = (options) => Effect.map(servedCopy(options), withOwnValues)
  const applied = (timeoutMs: number) => calls.applied(timeoutMs)
  const watchReads = { applied, copy, getMany: entryCalls.getMany, list: entryCalls.list }
  const shedCounter = makeShedCounter(() => void state.parts.admission.refusals.load++)
  const service = withCapturedArguments(withRecipes({
    ...entryCalls,
    ...shedCounter,
    entries: (options) => Stream.unwrap(Effect.map(copy(options ?? {}), ({ entries }) => entries)),
    watch: watchOver(makeFeeds(node, watchReads, false, calls.share)),
    modify: modifyOver(entryCalls, valueBytes),
    leases,
    lease: leaseOver(leases),
    txn: txnOver(txn),
    status: ifOpen(() => status()),
    metrics: ifOpen(() => readMetrics(node, calls.counters)),
    join: (address, options) => Effect.map(Administration.join(node, address, options), capture),
    members: {
      list: ifOpen(() => memberStatuses(state)),
      ...Administration.memberCalls(node)
    },
    transferLeadership: (to, options) => Administration.transfer(node, to, options),
    snapshot: (options) => {
      const timeout = deadlineOf("call", options)
      return backup(node, timeout, calls.applied(timeout))
    },
    stopped: node.stopped
  }))
  Object.assign(service, shedCounter)
  addAccess(service, node, calls, renewals, common.known)
  const feed = makeFeeds(node, watchReads, true, calls.share)
  const nodeCalls = makeNodeCalls(node, calls, valueBytes, {
    txn,
    keepAlive: keepAllAlive(node, renewals),
    feed,
    watch: watchOver(feed),
    copy: servedCopy,
    status: Effect.flatMap(common.reports.latest, (report) => ifOpen(() => status(report))),
    withOwnBacklogs: () => makeService(node, new Calls(node, calls.counters, calls.share), common),
    withShare: () => makeService(node, calls.withShare(), common)
  })
  return withNodeCalls(service, nodeCalls)
}
