/** The handles through which this process uses each data directory. A node's thread returns their jobs at the exit. */
import type { DistKv, LeaseId } from "@distkv/core"
import { listProcessLeases } from "@distkv/core/internal"
import { Effect, type Scope } from "effect"

const directories = new Map<DistKv["Service"], string>()

/** `dataDir` must be spelt as in the node's plan. */
export const addStoreHandle = (dataDir: string, kv: DistKv["Service"]): Effect.Effect<unknown, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => directories.set(kv, dataDir)),
    () => Effect.sync(() => directories.delete(kv))
  )

export const listLeasesIn = (dataDir: string): ReadonlyArray<LeaseId> =>
  [...directories].flatMap(([kv, directory]) => directory === dataDir ? listProcessLeases(kv) : [])
