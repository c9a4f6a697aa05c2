/** Recognises a directory that will probably not outlast its replica. */
import { InvalidRequest, type SettingsInput } from "@distkv/core"
import { OwnDisk, StorageOptions } from "@distkv/core/internal"
import { Effect, Layer, Result } from "effect"
import { existsSync, readFileSync, realpathSync } from "node:fs"
import { dirname } from "node:path"
import { isNewDirectory } from "./isNewDirectory.ts"

const anonymousVolume = "an anonymous volume"

/** The kind of storage that holds the path, by the text of `/proc/self/mountinfo`; null if it is one that lasts. */
export const findFleetingMount = (mountInfo: string, path: string): string | null => {
  const mounts = mountInfo.split("\n").map((line) => {
    const [own = "", system = ""] = line.split(" - ")
    const [, , , root = "", point = "-"] = own.split(" ")
    const folder = point.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)))
    return { root, prefix: folder.replace(/\/?$/, "/"), type: system.split(" ")[0] }
  })
  // A later mount hides the earlier ones at and below its folder.
  const mount = mounts.filter(({ prefix }) => `${path}/`.startsWith(prefix))
    .sort((a, b) => a.prefix.length - b.prefix.length).at(-1)
  if (mount?.root.includes("kubernetes.io~empty-dir") === true) return "an emptyDir"
  // Container engines give a volume without a name 64 random digits as one.
  if (/\/volumes\/[\da-f]{64}(\/_data)?$/.test(mount?.root ?? "")) return anonymousVolume
  if (mount?.type === "tmpfs" || mount?.type === "ramfs") return "a file system in memory"
  return mount?.type === "overlay" || mount?.type === "fuse.fuse-overlayfs" ? "a container's overlay" : null
}

/** Replicas that are all on loopback share one machine, as in a first try or a test. */
const hasRemotePeers = ({ start }: SettingsInput): boolean =>
  typeof start === "object" && start !== null && "peers" in start &&
  !start.peers.every((peer) => /^(127\.|localhost:|\[::1\]:|\[::ffff:127\.)/.test(peer))

/** What a node risks with a directory on this kind of storage, and the remedy; null if nothing. */
export const describeRisk = (directory: string, kind: string, settings: SettingsInput): string | null => {
  if (settings.ephemeral === true || settings.voter === false) return null
  // An image's VOLUME looks persistent, so a single node is warned of it too.
  if (kind === anonymousVolume) {
    return `${directory} is on ${kind}, which docker run --rm deletes, and which a new container may not get. ` +
      "To keep the data, mount a named volume there"
  }
  return hasRemotePeers(settings)
    ? `${directory} is on ${kind}, which does not outlast this replica, so a deployment can lose all data. ` +
      "Use a persistent volume, or set ephemeral and backup. For a job, set voter: false"
    : null
}

/** The directory itself, or the one in which it will be made. */
const findExisting = (path: string): string =>
  existsSync(path) || dirname(path) === path ? realpathSync(path) : findExisting(dirname(path))

/** Only Linux tells its mounts in this way, so this is undefined on other systems. */
const inspect = (directory: string): string | null | undefined =>
  Result.getOrUndefined(
    Result.try(() => findFleetingMount(readFileSync("/proc/self/mountinfo", "utf8"), findExisting(directory)))
  )

/** Tells a node the kind of disk that the `LmdbStorage` below it uses. */
export const ownDiskLayer = (): Layer.Layer<never> =>
  Layer.effect(
    OwnDisk,
    Effect.map(StorageOptions, (storage) => {
      const mount = storage === null ? undefined : inspect(storage.directory)
      return mount === undefined ? null : mount === null ? "lasting" : "fleeting"
    })
  )

/** Fails for a new directory of a replica. An anonymous volume is accepted, since it can outlast its container. */
export const refuseFleetingDisk = (directory: string, settings: SettingsInput): Effect.Effect<void, InvalidRequest> =>
  Effect.suspend(() => {
    const kind = isNewDirectory(directory) ? inspect(directory) : null
    const message = kind == null || kind === anonymousVolume ? null : describeRisk(directory, kind, settings)
    return message === null ? Effect.void : Effect.fail(new InvalidRequest({ message }))
  })

/** For the directories that are not refused. */
export const warnOfFleetingDisk = (directory: string, settings: SettingsInput): Effect.Effect<void> =>
  Effect.suspend(() => {
    const kind = inspect(directory)
    const risk = kind == null ? null : describeRisk(directory, kind, settings)
    return risk === null ? Effect.void : Effect.logWarning(risk)
  })
