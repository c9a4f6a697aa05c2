/**
 * A storage Layer on `node:sqlite`, to read and copy. `docs/effect/own-layers.md` explains it.
 *
 * It suits small stores only: it syncs on the main thread, and holds snapshots and copies of ranges in memory.
 */
import { LogStore, StateStore, type StorageFailed } from "distkv"
import { Context, Effect, Layer } from "effect"
import { mkdirSync } from "node:fs"
import { join } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { attempt, Database } from "./Database.ts"
import { makeLog } from "./Log.ts"
import { makeState } from "./State.ts"

export const sqliteStorage = (directory: string): Layer.Layer<LogStore | StateStore, StorageFailed> =>
  Layer.effectContext(Effect.gen(function*() {
    yield* attempt(() => mkdirSync(directory, { recursive: true, mode: 0o700 }))
    const sqlite = yield* Effect.acquireRelease(
      attempt(() => new DatabaseSync(join(directory, "distkv.sqlite"))),
      (opened) => Effect.sync(() => opened.close())
    )
    const db = yield* attempt(() => new Database(sqlite))
    return Context.make(LogStore, makeLog(db)).pipe(Context.add(StateStore, makeState(db)))
  }))
