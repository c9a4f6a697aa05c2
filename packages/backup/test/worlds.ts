/** Simulated replicas with a bucket, in the states from which tests begin. */
import type { SettingsInput } from "@distkv/core"
import type { BackupStatus } from "@distkv/core/internal/simulator"
import { BucketWorld, T } from "@distkv/simulator/internal"
import { Exit } from "effect"
import { snapshotsPrefix } from "../src/chain/Parts.ts"

/** With these settings, no write waits for its upload. */
export const lossy: SettingsInput = { backupInterval: T }

/** A whole cluster whose bucket has the key `a`. */
export const backedUp = (settings: SettingsInput = {}, count = 3): BucketWorld => {
  const world = new BucketWorld({ settings, expect: count })
  world.add(count)
  world.replicas.awaitWhole()
  write(world, "a")
  world.replicas.run(2 * T)
  return world
}

export const leaderOf = ({ replicas }: BucketWorld): string => replicas.leader!.id

/** Returns the revision. */
export const write = (world: BucketWorld, key: string, value = ""): number =>
  world.replicas.call(leaderOf(world), (kv) => kv.set(key, value)).revision

export const keysOf = (world: BucketWorld): ReadonlyArray<string> =>
  world.replicas.call(leaderOf(world), (kv) => kv.list()).entries.map(({ key }) => key)

export const restoredKeys = (
  world: BucketWorld,
  ...moment: Parameters<BucketWorld["restore"]>
): ReadonlyArray<string> => world.restore(...moment).entries.map(({ key }) => key)

export const backupOf = (world: BucketWorld, id = leaderOf(world)): BackupStatus => world.replicas.status(id)!.backup!

/** Returns this millisecond and lets it pass, since a restore to it would include the writes that follow within it. */
export const wallClock = ({ replicas }: BucketWorld): number => {
  const now = replicas.world.root.clock.currentTimeMillisUnsafe()
  replicas.run(1)
  return now
}

export const isServed = ({ replicas }: BucketWorld, ...call: Parameters<BucketWorld["replicas"]["exit"]>): boolean =>
  Exit.isSuccess(replicas.exit(...call))

/** The warnings and errors of all replicas. */
export const logOf = ({ replicas }: BucketWorld): string => replicas.logged.join("\n")

/** Writes one key a second. */
export const writeFor = (world: BucketWorld, seconds: number, prefix = "k"): void => {
  for (let i = 0; i < seconds; i++) {
    write(world, `${prefix}${String(i).padStart(3, "0")}`)
    world.replicas.run(1050)
  }
}

/** A cluster that serves, but whose first snapshot does not arrive until the bucket's script is replaced. */
export const withoutSnapshot = (settings: SettingsInput, count: number): BucketWorld => {
  const world = new BucketWorld({ settings: { ...lossy, ...settings }, expect: count })
  world.bucket.script = ({ key, kind }) =>
    kind === "create" && key.startsWith(snapshotsPrefix) ? { arrivalsMs: [], end: { _tag: "Silence" } } : undefined
  world.add(count)
  world.replicas.awaitWhole()
  return world
}
