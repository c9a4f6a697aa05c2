/** The service as a Layer, on top of any transport and stores. */
import { type Config, Duration, Effect, Layer, type Scope } from "effect"
import { DistKv } from "./DistKv.ts"
import { settingsConfig } from "./DistKvConfig.ts"
import { InvalidRequest, type StartError } from "./DistKvError.ts"
import {
  flawOfTiming,
  limitSettings,
  nodeSettings,
  replicaSettings,
  type Settings,
  type SettingsInput,
  startSettings
} from "./DistKvSettings.ts"
import { capture } from "./domain/calls/Capture.ts"
import * as RaftNode from "./node/RaftNode.ts"
import { type LogStore } from "./ports/LogStore.ts"
import * as MemoryLogStore from "./ports/MemoryLogStore.ts"
import * as MemoryStateStore from "./ports/MemoryStateStore.ts"
import * as MemoryTransport from "./ports/MemoryTransport.ts"
import type { StateStore } from "./ports/StateStore.ts"
import { Transport } from "./ports/Transport.ts"
import { joinOneOf } from "./recipes/Joining.ts"
import * as Replica from "./replicas/Replica.ts"
import { plainStart, resolveReplica } from "./replicas/ReplicaSettings.ts"
import { warnOfUnknownOptions } from "./requests/Warnings.ts"
import { awaitsJoin } from "./service/NotJoined.ts"
import * as Service from "./service/Service.ts"
import * as Setting from "./Setting.ts"

const invalid = (flaw: string) => new InvalidRequest({ message: `invalid settings: ${flaw}` })

/** Checks settings and fills in the defaults. */
export const checkSettings = Effect.fnUntraced(function*(
  input: SettingsInput
): Effect.fn.Return<Settings, InvalidRequest> {
  const plain = { ...input, start: plainStart(input.start) }
  const node = yield* Effect.mapError(Effect.fromResult(Setting.resolve(nodeSettings, plain)), invalid)
  const limits = yield* Effect.mapError(
    Effect.fromResult(Setting.resolve(limitSettings, input.limits, "limits.")),
    invalid
  )
  const flaw = flawOfTiming(node)
  if (flaw !== undefined) return yield* invalid(flaw)
  yield* Effect.mapError(Effect.fromResult(resolveReplica(input, node.electionTimeout, true)), invalid)
  return { ...node, limits }
})

const make = Effect.fnUntraced(function*(
  input: SettingsInput
): Effect.fn.Return<DistKv["Service"], StartError, Scope.Scope | Transport | LogStore | StateStore> {
  const settings = yield* checkSettings(input)
  yield* warnOfUnknownOptions("settings", input, { ...nodeSettings, ...replicaSettings, limits: true })
  yield* warnOfUnknownOptions("settings.limits", input.limits, limitSettings)
  yield* warnOfUnknownOptions("settings.start", input.start, { ...startSettings, join: true })
  const { hasSecret = false } = yield* Transport
  const replica = yield* Effect.mapError(
    Effect.fromResult(resolveReplica(input, settings.electionTimeout, hasSecret)),
    invalid
  )
  const node = yield* RaftNode.make(settings, replica)
  const service = Service.make(node)
  if (node.state.replica !== null) yield* Replica.start(node, node.state.replica)
  else if (typeof settings.start === "object") {
    // Its outcome is logged, and `status` shows whether the node is a member.
    yield* Effect.forkScoped(Effect.ignore(joinOneOf(service, settings.start.join, settings.electionTimeout)))
  }
  if (settings.start === "await" && replica?.mayFound !== true && node.state.clusterId === null) {
    yield* Effect.logInfo(awaitsJoin(node.state))
  }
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
    return yield* make(yield* settingsConfig)
  })
)

/** A cluster of one node that keeps all data in memory, for tests and first steps. */
const memory: Layer.Layer<DistKv, StartError> = fromSettings({
  start: "bootstrap",
  electionTimeout: Duration.millis(150),
  heartbeat: Duration.millis(30),
  limits: { historyRevisions: 100_000 }
}).pipe(
  Layer.provide([MemoryTransport.layerAlone, MemoryLogStore.layer, MemoryStateStore.layer])
)

/**
 * A node as a layer: `DistKvLayer(settings)` needs a transport and stores, `DistKvLayer.config` reads its settings from
 * Effect's `Config`, and `DistKvLayer.memory` is a complete node in memory. Closing the layer shuts the node down
 * gracefully.
 */
export const DistKvLayer = Object.assign(fromSettings, { config, memory })
