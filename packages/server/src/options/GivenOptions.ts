/** Takes over a caller's options for a server. The node itself looks at the names in `settings`. */
import { capture, warnOfUnknownOptions } from "@distkv/core/internal"
import { lmdbSettings } from "@distkv/storage-lmdb/internal"
import { sshSettings } from "@distkv/transport-ssh/internal"
import { Effect } from "effect"
import { httpLimits } from "./HttpSettings.ts"
import type { ServerOptions } from "./ServerConfig.ts"

type Group = "raft" | "http" | "tls" | "httpLimits" | "storage" | "transport"

const address = { host: true, port: true }

const groups: { readonly [Name in Group]: Record<keyof NonNullable<ServerOptions[Name]>, unknown> } = {
  raft: address,
  http: address,
  tls: { certFile: true, keyFile: true, clientCaFile: true, clientRole: true },
  httpLimits,
  storage: {
    ...lmdbSettings,
    log: true,
    segmentBytes: true,
    commitTimeout: true,
    directory: true,
    existing: true,
    lock: true
  },
  transport: {
    ...sshSettings,
    ...address,
    electionTimeout: true,
    heartbeat: true,
    sendBufferBytes: true,
    loginGrace: true,
    maxUnauthenticated: true,
    maxUnauthenticatedPerSource: true,
    maxAuthTries: true,
    handshakesPerSecond: true,
    penalty: true,
    rekeyAfter: true,
    rekeyBytes: true,
    keyPollInterval: true,
    dataDir: true,
    advertise: true,
    secret: true,
    secretFile: true,
    keyType: true,
    comment: true,
    dualStack: true,
    onTunnel: true
  }
}

/** Copies the options now. The effect warns of nested options that are misspelt. */
export const takeOptions = (given: ServerOptions): Effect.Effect<ServerOptions> => {
  const copy = capture(given)
  // A lock works only as itself.
  const lock = given.storage?.lock
  const options = lock === undefined ? copy : { ...copy, storage: { ...copy.storage, lock } }
  return Effect.as(
    Effect.forEach(
      Object.entries(groups),
      ([name, known]) => warnOfUnknownOptions(name, options[name as Group], known)
    ),
    options
  )
}
