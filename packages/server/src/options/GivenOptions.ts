/** Takes over a caller's options for a server, and checks their names. */
import type { InvalidRequest } from "@distkv/core"
import { capture, checkSettingNames, refuseUnknownOptions } from "@distkv/core/internal"
import { lmdbOptionNames } from "@distkv/storage-lmdb/internal"
import { sshOptionNames } from "@distkv/transport-ssh/internal"
import { Effect } from "effect"
import { bucketOptionNames } from "../bucket/BucketOptions.ts"
import { httpLimits } from "./HttpSettings.ts"
import type { ServerOptions, TlsFiles } from "./ServerConfig.ts"

const address = { host: true, port: true }
const tls: Record<keyof TlsFiles, true> = { certFile: true, keyFile: true, clientCaFile: true, clientRole: true }

const groups: Partial<Record<keyof ServerOptions, object>> = {
  raft: address,
  http: address,
  tls,
  httpLimits,
  backup: bucketOptionNames,
  storage: lmdbOptionNames,
  transport: sshOptionNames
}

/** Copies the options now. The effect refuses nested options that are misspelt. */
export const takeOptions = (given: ServerOptions): Effect.Effect<ServerOptions, InvalidRequest> => {
  const copy = capture(given)
  // A lock works only as itself.
  const lock = given.storage?.lock
  const options = lock === undefined ? copy : { ...copy, storage: { ...copy.storage, lock } }
  return Effect.forEach(
    Object.entries(groups),
    ([name, known]) => refuseUnknownOptions(name, Reflect.get(options, name), known)
  ).pipe(Effect.andThen(checkSettingNames(options.settings ?? {})), Effect.as(options))
}
