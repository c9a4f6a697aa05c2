/** Builds the layers of a node from its plan. It loads nothing of HTTP. */
import { type DistKv, DistKvLayer, type StartError } from "@distkv/core"
import { SetsAside } from "@distkv/core/internal"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { SshTransport } from "@distkv/transport-ssh"
import { Effect, Layer } from "effect"
import type { HttpListener } from "../http/listener/HttpListener.ts"
import { listenLocally } from "../local/LocalListener.ts"
import { givenMemoryLayer } from "../options/ContainerMemory.ts"
import { ownDiskLayer, warnOfFleetingDisk } from "../plan/FleetingDisk.ts"
import { mayBeOutdated, type NodePlan, type ServerPlan, settingsOf } from "../plan/ServerPlan.ts"

export type NodeServices = DistKv | SshTransport

const backupLayer = ({ backup, dataDir }: NodePlan["options"], name: string | null): Layer.Layer<never, StartError> =>
  backup === undefined ? Layer.empty : Layer.unwrap(
    Effect.map(
      Effect.promise(() => import("../backup/BackupLayer.ts")),
      (code) => code.backupLayer(backup, dataDir, name)
    )
  )

const redisLayer = Effect.promise(() => import("../redis/RedisLayer.ts"))

export const assembleNode = (
  { local, operatorToken, options, transport }: NodePlan & Partial<Pick<ServerPlan, "operatorToken">>,
  listener?: HttpListener["Service"]
): Layer.Layer<NodeServices, StartError> => {
  const settings = settingsOf(options, listener?.url)
  // A cluster admits no new node under the id of a member.
  const setsAside = mayBeOutdated({ options, transport }) && settings.nodeId == null
  const store = DistKvLayer(settings).pipe(
    Layer.provide([Layer.succeed(SetsAside, setsAside), ownDiskLayer()]),
    Layer.provideMerge(SshTransport.layer({ onTunnel: listener?.tunnel, ...transport })),
    Layer.provide(LmdbStorage.layer({
      directory: options.dataDir,
      markFile: options.markFile,
      reserveBytes: options.diskReserveBytes,
      commitTimeout: settings.commitTimeout,
      ...options.storage
    })),
    Layer.provide(backupLayer(options, transport.cluster ?? null)),
    // It also reaches the store in which a backup is replayed.
    Layer.provide(givenMemoryLayer(options)),
    Layer.tap(() => warnOfFleetingDisk(options.dataDir, settings))
  )
  const node = (options.redis ?? false) === false ? store : Layer.unwrap(
    Effect.map(redisLayer, ({ withRedis }) => withRedis<SshTransport>(store, options, { ...local, operatorToken }))
  )
  if (local === undefined) return node
  const facts = { ...local, dataDir: options.dataDir, maxValueBytes: settings.limits?.valueBytes, http: listener }
  return Layer.provideMerge(Layer.effectDiscard(listenLocally(facts)), node)
}
