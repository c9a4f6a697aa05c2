/**
 * Begins a new epoch on an empty node: it replays the chain, and makes the result the state of a new cluster with this
 * node as its sole voter. The other replicas join it.
 *
 * Invariants: the new state is installed only after its own snapshot has become the chain's next record, so of all who
 * try, one succeeds, and none while the old cluster writes. Its revisions begin above all that the old one can have
 * had. A node that belongs to a cluster installs nothing.
 */
import {
  type IncomingSnapshot,
  type MalformedSnapshot,
  type Membership,
  ownFeatures,
  type StartError,
  type StateStore,
  type StorageFailed
} from "@distkv/core"
import {
  drawChance,
  findLongestTtl,
  foundedClusterId,
  founding,
  loadTables,
  type Permit,
  type RaftNode,
  readNote,
  SnapshotRenewal,
  stepsPerMs,
  takeoverLease
} from "@distkv/core/internal/backup"
import { Effect, type Scope, Stream } from "effect"
import type { Chain, ChainError } from "./chain/Chain.ts"
import { uploadParts } from "./chain/Parts.ts"
import { type Base, ChainUnusable, type Head, headOfEpoch, type Link, withBase } from "./chain/Record.ts"
import { readMomentTime } from "./MomentClock.ts"
import { replay, type ReplayError } from "./Replay.ts"
import { spanOfAll } from "./Restoring.ts"
import { awaitLostLeases, countDowntime } from "./Resumption.ts"
import { streamSnapshot } from "./SnapshotUpload.ts"

/** An empty state store that is deleted with the scope. */
export type Scratch = Effect.Effect<StateStore["Service"], StartError, Scope.Scope>

export interface EpochParts {
  readonly node: RaftNode
  /** A chain whose requests are tried again. */
  readonly patient: Chain
  readonly scratch: Scratch
  readonly permit: Permit
  readonly takeoverMs: number | null
  readonly isEphemeral: boolean
}

export interface EpochPlan {
  readonly tail: Link & { readonly base: Base }
  readonly expect: number | null
  /** True if the old cluster may have served after its last record. */
  readonly isUnsealed: boolean
}

/** The least time for which revisions are skipped after a loss, in case this clock is behind the old cluster's. */
const leastLossMs = 60_000

export const soleMembership = ({ state }: RaftNode, expect: number | null): Membership => {
  const { address, id, parts: { http, incarnation, publicKey } } = state
  return {
    ...founding({ id, incarnation, publicKey, address, http }),
    features: ownFeatures,
    level: state.parts.level(),
    ...(expect !== null && { upkeep: { expect, changeCount: 0, changes: [] } })
  }
}

/** A revision above all that the chain's cluster can have given to writes that it never uploaded. */
export const aboveLostWrites = ({ reached, takeoverMs }: Link): number =>
  reached + 1 + stepsPerMs * Math.max(leastLossMs, takeoverMs ?? 0)

export const isEmpty = ({ state }: RaftNode): boolean => state.clusterId === null && state.log.last === 0

/** Writes the new cluster's first state to `incoming` and to the bucket. Returns the record that would begin it. */
const prepare = Effect.fnUntraced(function*(
  { isEphemeral, node, patient, scratch, takeoverMs }: EpochParts,
  { expect, isUnsealed, tail }: EpochPlan,
  incoming: IncomingSnapshot
): Effect.fn.Return<
  { readonly head: Head; readonly isLossy: boolean; readonly lockWaitMs: number },
  ReplayError | StartError | MalformedSnapshot
> {
  const membership = soleMembership(node, expect)
  const clusterId = foundedClusterId(membership)
  const { isLossy, leaseMs, lockWaitMs, nowMs, parts } = yield* Effect.scoped(Effect.gen(function*() {
    const replayed = yield* replay(patient, spanOfAll(tail, tail.base), yield* scratch)
    yield* countDowntime(replayed, patient, tail)
    // A chain that was taken back has the note too, but begins with a dead record of the term 0.
    const isLossy = isUnsealed && (tail.term === 0 || readNote(replayed.machine.leases, "bucket") === null)
    if (isLossy) yield* awaitLostLeases(replayed, tail)
    const nowMs = Math.max(yield* readMomentTime(node.clock, patient.bucket), tail.moment.at)
    const minRevision = isUnsealed ? aboveLostWrites(tail) : tail.reached + 1
    const beginning = { nowMs, minRevision, chance: yield* drawChance }
    const renewal = new SnapshotRenewal({ ...beginning, clusterId, membership, keepsLeases: true })
    const convert = (step: () => ReadonlyArray<Uint8Array>) =>
      Stream.fromIterableEffect(Effect.try({ try: step, catch: (cause) => cause as MalformedSnapshot }))
    const pieces = streamSnapshot(yield* replayed.snapshot).pipe(
      Stream.flatMap((piece) => convert(() => renewal.push(piece))),
      Stream.concat(convert(() => renewal.end().rest)),
      Stream.tap(incoming.append)
    )
    const { leases } = replayed.machine
    const [leaseMs, lockWaitMs] = [findLongestTtl(leases), leases.find(takeoverLease.id)?.ttl ?? 0]
    return { isLossy, leaseMs, lockWaitMs, nowMs, parts: yield* uploadParts(patient, tail.number + 1, pieces) }
  }))
  const { last: { index }, revision } = yield* incoming.prepare
  const first = headOfEpoch(tail, clusterId, takeoverMs, revision)
  const head = withBase(first, { ...parts, index }, { at: nowMs, index, revision })
  return { head: { ...head, standing: isEphemeral ? "claimed" : "open", leaseMs }, isLossy, lockWaitMs }
})

export const hasMoved: ChainUnusable = new ChainUnusable({
  message: "another node has written to the bucket meanwhile"
})

/** Fails once the chain has another last record. */
const watchTail = ({ patient }: EpochParts, tail: Link): Effect.Effect<never, ChainUnusable> =>
  Effect.forever(Effect.andThen(
    Effect.sleep("2 seconds"),
    // The restore's own requests report a bucket that is away.
    Effect.flatMap(
      Effect.orElseSucceed(patient.findLast(tail.number), () => tail.number),
      (last) => last === tail.number ? Effect.void : hasMoved
    )
  ))

const claim = Effect.fnUntraced(function*({ patient }: EpochParts, head: Head): Effect.fn.Return<void, ChainError> {
  const tail = (yield* patient.append(head)) ?? (yield* patient.readTail)
  if (tail?.number !== head.number || tail.base?.folder !== head.base?.folder) return yield* hasMoved
})

const install = Effect.fnUntraced(function*(
  { isEphemeral, node }: EpochParts,
  incoming: IncomingSnapshot,
  { clusterId }: Head
): Effect.fn.Return<void, StorageFailed | ChainUnusable> {
  const { state, stateStore } = node
  if (!isEmpty(node)) return yield* new ChainUnusable({ message: "this node has entered a cluster meanwhile" })
  node.offer({ _tag: "CampaignPermitted", isPermitted: !isEphemeral })
  state.machine.replace()
  const meta = yield* incoming.install
  node.offer({ _tag: "SnapshotInstalled", meta, tables: yield* loadTables(stateStore) })
  node.offer({ _tag: "Enter", clusterId, founding: null })
})

export const beginEpoch = Effect.fnUntraced(function*(
  parts: EpochParts,
  plan: EpochPlan
): Effect.fn.Return<void, ReplayError | StartError | MalformedSnapshot, Scope.Scope> {
  const { node, patient: { bucket: { url } } } = parts
  const { tail } = plan
  yield* Effect.logInfo(`restoring cluster ${tail.clusterId} from ${url}`)
  const incoming = yield* node.stateStore.receive
  const { head, isLossy, lockWaitMs } = yield* Effect.raceFirst(prepare(parts, plan, incoming), watchTail(parts, tail))
  const failNode = (error: StorageFailed) => Effect.sync(() => node.fail(error))
  yield* claim(parts, head)
  yield* Effect.uninterruptible(Effect.tapErrorTag(install(parts, incoming, head), "StorageFailed", failNode))
  const news = `cluster ${head.clusterId} continues ${url} at revision ${head.reached}`
  if (!isLossy) return yield* Effect.logInfo(`${news}, with all its data`)
  const locks = lockWaitMs === 0 ? "" : ` No lock or lease is granted for ${Math.ceil(lockWaitMs / 1000)} s.`
  yield* Effect.logError(
    `${news}. Cluster ${tail.clusterId} ended without sealing it, so its writes after revision ` +
      `${tail.moment.revision} may be lost.${locks}`
  )
}, Effect.scoped)
