/** The service as a Layer, on top of any transport and stores. */
import { type Config, Duration, Effect, Layer, type Scope } from "effect"
import { DistKv } from "./DistKv.ts"
import { requireConfiguredBackup, settingsConfig } from "./DistKvConfig.ts"
import { type InvalidRequest, type StartError } from "./DistKvError.ts"
import type { SettingsInput } from "./DistKvSettings.ts"
import { capture } from "./domain/calls/Capture.ts"
import { MakeBackup } from "./node/BackupHook.ts"
import * as RaftNode from "./node/RaftNode.ts"
import { followingTestClock } from "./node/TestClockDriver.ts"
import { type LogStore } from "./ports/LogStore.ts"
import * as MemoryLogStore from "./ports/MemoryLogStore.ts"
import * as MemoryStateStore from "./ports/MemoryStateStore.ts"
import * as MemoryTransport from "./ports/MemoryTransport.ts"
import { describeMissingHistory } from "./ports/MissingHistory.ts"
import type { StateStore } from "./ports/StateStore.ts"
import { Transport } from "./ports/Transport.ts"
import { joinOneOf } from "./recipes/Joining.ts"
import { checkSettingNames, checkSettings, invalid } from "./replicas/CheckSettings.ts"
import { withOwnDisk } from "./replicas/OwnDisk.ts"
import * as Replica from "./replicas/Replica.ts"
import { KeepsVotes, resolveReplica } from "./replicas/ReplicaSettings.ts"
import { accessOf } from "./service/access/Access.ts"
import { addRunningNode } from "./service/access/RunningNodes.ts"
import { ReadRedisStatus } from "./service/backend/ReadRedisStatus.ts"
import { awaitsJoin } from "./service/NotJoined.ts"
import * as Service from "./service/Service.ts"

/** How long a node waits for a stalled disk if `commitTimeout` is not set. Most stalls of cloud volumes end sooner. */
const longestStall = Duration.minutes(5)

/** The settings with which a node runs, including the automatic ones. */
export const resolveNodeSettings = Effect.fnUntraced(function*(
  input: SettingsInput
): Effect.fn.Return<RaftNode.NodeSettings, InvalidRequest> {
  const skipsBeats = (input.heartbeat ?? null) === null
  const checked = yield* checkSettings({ ...input, commitTimeout: input.commitTimeout ?? longestStall })
  return { ...checked, countDowntime: input.countDowntime !== false, skipsBeats }
})

const make = Effect.fnUntraced(function*(
  input: SettingsInput
): Effect.fn.Return<DistKv["Service"], StartError, Scope.Scope | Transport | LogStore | StateStore> {
  yield* checkSettingNames(input)
  const settings = yield* resolveNodeSettings(input)
  const makeBackup = yield* MakeBackup
  const { hasSecret = false } = yield* Transport
  const resolved = yield* Effect.mapError(
    Effect.fromResult(
      resolveReplica(input, settings.electionTimeout, hasSecret, makeBackup !== null, yield* KeepsVotes)
    ),
    invalid
  )
  const replica = resolved && (yield* withOwnDisk(resolved, makeBackup !== null))
  if (makeBackup === null && input.takeoverAfter !== undefined) return yield* invalid("takeoverAfter needs a backup")
  if (makeBackup === null && (input.backupInterval ?? input.backupKeep) !== undefined) {
    return yield* invalid("backupInterval and backupKeep need a backup: provide BucketBackup.layer")
  }
  const backup = makeBackup === null ? null : yield* makeBackup(input)
  // With a bucket, a new node bootstraps only once it knows that there is nothing to restore.
  const isDeferred = backup !== null && settings.start === "bootstrap"
  const node = yield* RaftNode.make(isDeferred ? { ...settings, start: "await" } : settings, replica, backup?.permit)
  const missingHistory = describeMissingHistory(node.stateStore)
  if (missingHistory !== null) yield* Effect.annotateLogs(Effect.logWarning(missingHistory), "node", node.state.id)
  const bucket = backup === null ? null : yield* backup.start(node)
  if (isDeferred) yield* Effect.forkScoped(Effect.annotateLogs(bucket!.bootstrap, "node", node.state.id))
  const service = Service.make(node, yield* ReadRedisStatus)
  if (node.state.replica !== null) yield* Replica.start(node, node.state.replica, bucket)
  else if (typeof settings.start === "object") {
    // Its outcome is logged, and `status` shows whether the node is a member.
    yield* Effect.forkScoped(Effect.ignore(joinOneOf(service, settings.start.join, settings.electionTimeout)))
  }
  if (settings.start === "await" && (replica?.peers.length ?? 0) === 0 && node.state.clusterId === null) {
    yield* Effect.logInfo(awaitsJoin(node.state))
  }
  yield* addRunningNode({ nodeId: node.state.id, status: service.status, access: accessOf(service)! })
  return service
})

/** A node with these settings, on top of a transport and stores. */
const fromSettings = (
  settings: SettingsInput = {}
): Layer.Layer<DistKv, StartError, Transport | LogStore | StateStore> => Layer.effect(DistKv, make(capture(settings)))

/** A node whose settings come from Effect's `Config`; see `DistKvConfig.ts` for the names. */
const config: Layer.Layer<DistKv, StartError | Config.ConfigError, Transport | LogStore | StateStore> = Layer.effect(
  DistKv,
  Effect.gen(function*() {
    yield* requireConfiguredBackup
    return yield* make(yield* settingsConfig)
  })
)

/** A cluster of one node that keeps all data in memory, for tests and first steps. It follows a `TestClock`. */
const memory: Layer.Layer<DistKv, StartError> = fromSettings({
  start: "bootstrap",
  // It has no downtime, and a test's faked `Date` must not look like a suspend.
  countDowntime: false,
  electionTimeout: Duration.millis(150),
  heartbeat: Duration.millis(30),
  limits: { historyRevisions: 100_000 }
}).pipe(
  Layer.provide([MemoryTransport.layerAlone, MemoryLogStore.layer, MemoryStateStore.layer]),
  followingTestClock
)

/**
 * A node as a layer: `DistKvLayer(settings)` needs a transport and stores, `DistKvLayer.config` reads its settings from
 * Effect's `Config`, and `DistKvLayer.memory` is a complete node in memory. Closing the layer shuts the node down
 * gracefully.
 */
export const DistKvLayer = Object.assign(fromSettings, { config, memory })
