/**
 * Assembles a node: recovers its state from the disk, opens its transport, and starts the role fiber, the committer,
 * the checkpointer and the background tasks.
 */
import { Clock, Duration, Effect, type Fiber, FiberSet, Random, type Scope } from "effect"
import { type StartError, untrustedData } from "../DistKvError.ts"
import type { Settings } from "../DistKvSettings.ts"
import { ownFeatures } from "../domain/Features.ts"
import type { Address, Identity, NodeId } from "../domain/Identity.ts"
import { monotonicMs } from "../domain/Milliseconds.ts"
import type { LogIndex, Term } from "../domain/Position.ts"
import { stamp } from "../formats/RecordCodec.ts"
import { HistoryFloor } from "../ports/HistoryFloor.ts"
import { type HardState, LogStore, type RecoveredLog } from "../ports/LogStore.ts"
import { StateStore } from "../ports/StateStore.ts"
import { type OpenTransport, Transport } from "../ports/Transport.ts"
import type { Permit } from "../raft/leases/Permit.ts"
import { isLostByLeader } from "../raft/log/LostByLeader.ts"
import type { ReplicaSettings } from "../raft/membership/ReplicaState.ts"
import { Admission } from "../raft/roles/Admission.ts"
import { Observer } from "../raft/roles/Observer.ts"
import { play } from "../raft/roles/play.ts"
import { founding } from "../raft/rules/Reconfiguration.ts"
import { CpuShortage } from "../raft/timing/CpuShortage.ts"
import { Spans } from "../Spans.ts"
import { encodeCommand } from "../store/Commands.ts"
import { assemble, type Assembly } from "./Assembly.ts"
import * as BackgroundTasks from "./BackgroundTasks.ts"
import * as Checkpointer from "./Checkpointer.ts"
import * as Committer from "./Committer.ts"
import { EntriesPage } from "./EntriesPage.ts"
import { drawClusterId, identify } from "./Identify.ts"
import * as Lifecycle from "./Lifecycle.ts"
import { ProgramLevel } from "./ProgramLevel.ts"
import { recoverState } from "./Recovery.ts"
import { beginPledge, introduce, makeReplicaState } from "./ReplicaStart.ts"
import { offerSkipping } from "./Skipping.ts"
import * as Snapshots from "./Snapshots.ts"
import { TurnWork } from "./TurnWork.ts"

/** The program's version, which other nodes and operators can see. */
export const version = "0.9.0"

export interface RaftNode extends Omit<Assembly, "roles">, Lifecycle.Lifecycle, Lifecycle.Started {
  /** Calls wait for the node on this clock. The caller's may be a `TestClock` that stands still. */
  readonly clock: Clock.Clock
  /** Runs work for a call that has no fiber. It is interrupted when the node closes. */
  readonly fork: <A, E>(work: Effect.Effect<A, E>) => Fiber.Fiber<A, E>
  /** The identity as it was at the start. */
  readonly identity: Identity
  readonly savePledge: BackgroundTasks.BackgroundTasks["savePledge"]
  readonly saveSuccessor: BackgroundTasks.BackgroundTasks["saveSuccessor"]
  readonly saveDeclinedVote: BackgroundTasks.BackgroundTasks["saveDeclinedVote"]
  readonly transport: OpenTransport
  readonly committer: Committer.Committer
  readonly checkpointer: Checkpointer.Checkpointer
  readonly snapshots: Snapshots.Snapshots
  readonly stateStore: StateStore["Service"]
  /** The maximum number of entries in a page that `entries` reads. */
  readonly entriesPage: number
}

export type NodeSettings = Settings & { readonly countDowntime?: boolean; readonly skipsBeats?: boolean }

const linkEvents = ["LinkClosed", "LinkOpened"] as const

/** Builds and starts a node. It closes with the scope. */
export const make = Effect.fnUntraced(function*(
  settings: NodeSettings,
  replica: ReplicaSettings | null = null,
  permit?: Permit
): Effect.fn.Return<RaftNode, StartError, Scope.Scope | Transport | LogStore | StateStore> {
  const transportPort = yield* Transport
  const clock = yield* Clock.Clock
  const random = yield* Random.Random
  const recovered = yield* (yield* LogStore).recover
  const drawn = yield* identify(settings, recovered, replica !== null)
  const { inbox, offer, start, wakeups, ...lifecycle } = yield* Lifecycle.make
  const admission = new Admission(settings.limits)
  const timing = timingAndLimits(settings)
  const [closed, opened] = linkEvents.map((_tag) => (peer: NodeId) => offer({ _tag, peer }))
  const transport = yield* transportPort.open(drawn, admission.door(offer), toTransportTiming(timing), closed, opened)
  const address = yield* introduce(settings, replica, transport)
  const pledged = replica?.mayFound === true ? yield* beginPledge(drawn) : drawn
  const { hardState, identity, found } = yield* settle(settings, recovered, pledged, address, transport)
  const { log, machine, memberships } = yield* recoverState(found, settings.limits.logWindowBytes)

  const tasks = yield* BackgroundTasks.make(offer)
  const timed = (beganAt: number, ms: number): void => state.diskSpeed.noteCommit(beganAt, ms)
  const committer = yield* wakeups.dispatchQueues(makeCommitter(settings, tasks.persisted, timed))
  const bytesPerSecond = settings.limits.snapshotBytesPerSecond
  const snapshots = yield* Snapshots.make({ offer, clusterId: () => state.clusterId, bytesPerSecond })
  const { roles, state, storeClock, watches }: Assembly = assemble({
    ...describeIdentity(identity),
    publicKey: transportPort.publicKey,
    address,
    http: settings.http,
    replica: replica === null ? undefined : makeReplicaState(replica, identity, clock),
    permit,
    ...timing,
    admission,
    version,
    hardState,
    log,
    machine,
    memberships,
    ...(yield* readVariedParts),
    transport,
    submit: committer.submit,
    commitBusySince: committer.busySince,
    offer,
    snapshots: snapshots.tasks,
    ...tasks,
    random: () => random.nextDoubleUnsafe(),
    ...describeClocks(clock, settings.countDowntime),
    observer: yield* Observer
  }, yield* spans)
  const checkpointer = yield* Checkpointer.make({
    node: state,
    watches,
    settings,
    measureSpace: tasks.measureSpace(state),
    succeeded: () => offer({ _tag: "Checkpointed" })
  })
  yield* offerSkipping(state, storeClock, checkpointer.soon)
  const { fail } = yield* start({ state, watches }, checkpointer, [
    Effect.tapDefect(play(state, roles, inbox), (defect) => rememberLoss(defect, state, tasks)),
    committer.run,
    committer.watch,
    checkpointer.run,
    ...snapshots.loops,
    ...tasks.loops(state, identity, transport)
  ]).pipe(Effect.annotateLogs("node", state.id))
  const { saveDeclinedVote, savePledge, saveSuccessor } = tasks
  const own = { identity, offer, fork: yield* FiberSet.makeRuntime(), saveDeclinedVote, savePledge, saveSuccessor }
  const parts = { fail, state, transport, committer, checkpointer, snapshots, entriesPage: yield* EntriesPage }
  return { ...lifecycle, ...own, ...parts, clock, storeClock, watches, stateStore: yield* StateStore }
})

/**
 * Marks the directory of a node whose leader lacks a committed entry, so that it does not start again. A new run would
 * let the leader replace the entries after its checkpoint, or all of its data with a snapshot.
 */
const rememberLoss = (
  defect: unknown,
  { clusterId }: Assembly["state"],
  { saveSuccessor }: BackgroundTasks.BackgroundTasks
): Effect.Effect<void> =>
  clusterId !== null && isLostByLeader(defect)
    ? Effect.callback<void>((resume) => saveSuccessor(clusterId, () => resume(Effect.void)))
    : Effect.void

/** The parts of a node that only simulations vary. */
const readVariedParts = Effect.all({ level: ProgramLevel, turnWork: TurnWork, historyFloor: HistoryFloor })

const describeIdentity = ({ clusterId, incarnation, nodeId, refused }: RaftNode["identity"]) => ({
  id: nodeId,
  incarnation,
  clusterId,
  refused: refused ?? null
})

const spans = Effect.withFiber((fiber) => Effect.succeed(Spans.of(fiber)))

/** A commit that takes half an election timeout counts as a slow disk. */
const commitSizeOf = ({ electionTimeout, limits }: Settings): Committer.CommitSize => ({
  stepBytes: limits.inflightBytes / 2,
  quickMs: Duration.toMillis(electionTimeout) / 3
})

const makeCommitter = (
  settings: Settings,
  persisted: BackgroundTasks.BackgroundTasks["persisted"],
  timed: (beganAt: number, ms: number) => void
): Effect.Effect<Committer.Committer, never, LogStore> =>
  Committer.make(settings.commitTimeout, commitSizeOf(settings), persisted, timed)

const describeClocks = (clock: Clock.Clock, countDowntime = false) => ({
  clock: () => monotonicMs(clock),
  wallClock: () => Math.max(0, Math.floor(clock.currentTimeMillisUnsafe())),
  countDowntime
})

const timingAndLimits = (
  { checkpointBytes, clockDrift, electionTimeout, heartbeat, limits, skipsBeats }: NodeSettings
) => ({
  electionTimeout: Duration.toMillis(electionTimeout),
  heartbeat: Duration.toMillis(heartbeat),
  quietHeartbeat: skipsBeats === true ? Duration.toMillis(electionTimeout) / 3 : Duration.toMillis(heartbeat),
  cpu: new CpuShortage(Duration.toMillis(electionTimeout)),
  clockDrift,
  limits,
  maxDirtyBytes: 16 * checkpointBytes
})

const toTransportTiming = ({ cpu, electionTimeout, heartbeat }: ReturnType<typeof timingAndLimits>) => ({
  electionTimeout,
  heartbeat,
  graceMs: () => cpu.graceMs
})

interface Settled {
  readonly found: RecoveredLog
  readonly hardState: HardState
  readonly identity: Identity
}

/** Saves the decisions of the first start: its port, and the new cluster. Continues if an earlier start crashed. */
const settle = Effect.fnUntraced(function*(
  settings: Settings,
  recovered: RecoveredLog,
  drawn: Identity,
  address: Address,
  transport: OpenTransport
): Effect.fn.Return<Settled, StartError, LogStore | Transport> {
  const store = yield* LogStore
  const { publicKey } = yield* Transport
  const port = settings.advertise === null ? Number(address.slice(address.lastIndexOf(":") + 1)) : drawn.raftPort
  let identity: Identity = { ...drawn, raftPort: port === 0 ? drawn.raftPort : port }
  if (identity.founding) {
    const { incarnation, nodeId } = identity
    const founder = { id: nodeId, incarnation, publicKey, address, http: settings.http }
    const membership = { ...founding(founder), features: ownFeatures, level: (yield* ProgramLevel)() }
    const term = 1 as Term
    const entry = stamp(encodeCommand({ _tag: "Configure", membership }), term, 1 as LogIndex)
    yield* store.write({ hardState: { term, votedFor: null }, entries: [entry] })
    identity = { ...identity, founding: false, clusterId: yield* drawClusterId }
    yield* store.saveIdentity(identity)
    transport.setClusterId(identity.clusterId!)
  } else if (identity.raftPort !== drawn.raftPort) yield* store.saveIdentity(identity)
  const found = recovered.identity === null || drawn.founding ? yield* store.recover : recovered
  if (found.hardState === null) {
    return yield* untrustedData("this directory has an identity but no term and vote: the log's files are missing")
  }
  return { found, hardState: found.hardState, identity }
})
