/** The port's steps of receiving a snapshot. */
import {
  type IncomingSnapshot,
  MalformedSnapshot,
  SnapshotUnwritten,
  type StateMeta,
  StorageFailed
} from "@distkv/core"
import { Effect, type Scope } from "effect"
import { cancellable, describeCause, started } from "../io/Failure.ts"
import type { Batch } from "../lmdb/Environment.ts"
import type { StateTables } from "../tables/StateTables.ts"
import { SnapshotArrival } from "./SnapshotArrival.ts"
import { onFile } from "./SnapshotFile.ts"
import { type Filled, fillTables } from "./SnapshotInstall.ts"

/** A snapshot that is ready to be installed. */
export type Prepared = Filled & { readonly tables: StateTables }

/** The state that receives. */
export interface Receiver {
  /** Empties the inactive tables, and returns them. */
  readonly clear: () => Promise<StateTables>
  readonly clearSoon: () => void
  /** Rejects with `SnapshotUnwritten` if the disk has no room. */
  readonly commit: (batch: Batch) => Promise<void>
  readonly install: (prepared: Prepared | null) => Promise<StateMeta>
}

const toFailure = (cause: unknown): MalformedSnapshot | StorageFailed | SnapshotUnwritten =>
  cause instanceof MalformedSnapshot || cause instanceof StorageFailed || cause instanceof SnapshotUnwritten
    ? cause
    : new SnapshotUnwritten({ message: `a snapshot cannot be prepared: ${describeCause(cause)}`, cause })

export const receiveSnapshot = Effect.fnUntraced(function*(
  { clear, clearSoon, commit, install }: Receiver
): Effect.fn.Return<IncomingSnapshot, SnapshotUnwritten, Scope.Scope> {
  // A snapshot that was not installed takes up space.
  yield* Effect.addFinalizer(() => Effect.sync(clearSoon))
  const arrival = new SnapshotArrival(async (next) => {
    const tables = await clear()
    return { tables, ...await fillTables(next, tables, commit) }
  })
  yield* Effect.addFinalizer(() => Effect.promise(() => arrival.cancel()))
  let prepared: Prepared | null = null
  return {
    append: (bytes) => onFile("a snapshot cannot be received", () => arrival.append(bytes)),
    prepare: cancellable(async (isCancelled) => (prepared = await arrival.complete(isCancelled)).header, toFailure),
    install: started("a snapshot cannot be installed", () => install(prepared))
  }
})
