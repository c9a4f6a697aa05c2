/** Refuses a data directory that is in use, before anything else is tried. */
import { AlreadyOpened } from "@distkv/core"
import { readHolder } from "@distkv/storage-lmdb/internal"
import { Effect } from "effect"
import type { ServerOptions } from "../options/ServerConfig.ts"

/** A node binds its HTTP port before it locks the directory, and would blame that port for a second start. */
export const refuseIfHeld = (
  { dataDir: directory, storage }: Pick<ServerOptions, "dataDir" | "storage">
): Effect.Effect<void, AlreadyOpened> =>
  Effect.suspend(() => {
    const holder = storage?.lock === undefined ? readHolder(directory) : null
    return holder?.isCertain === true ? Effect.fail(new AlreadyOpened({ directory, holder: holder.name })) : Effect.void
  })
