/**
 * `DistKvLayer` as the package `distkv` exports it: core's, with what needs Node's modules or the table of settings.
 * Those parts are loaded when a Layer is built, so a program that only names the service loads none of them.
 *
 * Core also runs in browsers, and cannot reach a bucket. So its own Layer refuses `DISTKV_BACKUP` unless `BucketBackup`
 * is provided.
 */
import { DistKvLayer as CoreLayer, type SettingsInput } from "@distkv/core"
import { StorageOptions } from "@distkv/core/internal"
import { Effect, Layer } from "effect"

const loadEnvironment = Effect.promise(() => import("./LayerEnvironment.ts"))

/** Each node needs a Layer of its own, since several may be built together. */
const ownDisk = (): Layer.Layer<never> =>
  Layer.unwrap(Effect.gen(function*() {
    if ((yield* StorageOptions) === null) return Layer.empty
    return (yield* Effect.promise(() => import("../plan/FleetingDisk.ts"))).ownDiskLayer()
  }))

/** A node in memory is left alone: it belongs to a test, whose clock may be simulated. */
const fromSettings = (settings: SettingsInput = {}): ReturnType<typeof CoreLayer> => {
  const check = Effect.gen(function*() {
    if ((yield* StorageOptions) !== null) yield* (yield* loadEnvironment).checkGivenSettings(settings)
  })
  return Layer.provide(CoreLayer(settings), [ownDisk(), Layer.effectDiscard(check)])
}

const config: typeof CoreLayer.config = Layer.provide(
  Layer.provide(CoreLayer.config, ownDisk()),
  Layer.unwrap(Effect.flatMap(loadEnvironment, ({ prepareConfiguredNode }) => prepareConfiguredNode))
)

/**
 * A node as a layer: `DistKvLayer(settings)` needs a transport and stores, `DistKvLayer.config` reads its settings and
 * its backup from Effect's `Config`, and `DistKvLayer.memory` is a complete node in memory. Closing the layer shuts the
 * node down gracefully.
 */
export const DistKvLayer: typeof CoreLayer = Object.assign(fromSettings, CoreLayer, { config })
