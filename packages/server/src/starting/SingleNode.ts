/** The defaults of `open`, `run` and `register`: without peers, a node founds its own store and needs no fixed port. */
import { InvalidRequest } from "@distkv/core"
import { Effect } from "effect"
import type { NodeTerms } from "../local/Terms.ts"
import type { ServerOptions } from "../options/ServerConfig.ts"
import { isNewDirectory } from "../plan/isNewDirectory.ts"

/** The addresses at which the node looks for its cluster. Empty for a node that starts alone. */
export const listPeers = ({ join, peers, settings }: NodeTerms): ReadonlyArray<string> => {
  const start = settings?.start ?? undefined
  return typeof start !== "object" ? peers ?? join ?? [] : "peers" in start ? start.peers : start.join
}

const aloneWithSecret =
  "there is a secret but no peers, so each replica would begin a store of its own, and all would " +
  "grant the same locks. Set peers (DISTKV_PEERS), or if this node is meant to start alone, bootstrap: true " +
  "(DISTKV_BOOTSTRAP=true, --bootstrap)"

/** Fails if a new directory would become a cluster of one, although a secret suggests that peers were forgotten. */
export const refuseUnaskedFounding = (terms: NodeTerms, dataDir: string): Effect.Effect<void, InvalidRequest> =>
  Effect.suspend(() => {
    const { bootstrap, peers, secret, secretFile, settings, transport } = terms
    const hasSecret = (secret ?? secretFile ?? transport?.secret ?? transport?.secretFile) !== undefined
    const isTold = (peers ?? terms.join ?? bootstrap ?? settings?.start) !== undefined
    return hasSecret && !isTold && isNewDirectory(dataDir)
      ? Effect.fail(new InvalidRequest({ message: aloneWithSecret }))
      : Effect.void
  })

export const toServerOptions = (
  { http, raft, ...rest }: NodeTerms & Pick<ServerOptions, "dataDir" | "thread">,
  isAlone: boolean = rest.peers === undefined && rest.join === undefined
): ServerOptions => {
  const { host, port } = raft ?? { port: isAlone ? 0 : undefined }
  return {
    ...rest,
    bootstrap: rest.bootstrap ?? isAlone,
    http: typeof http === "object" ? { host: http.host ?? "127.0.0.1", port: http.port } : undefined,
    // Unlike `raft`, the transport's options can set a port and leave the choice of the interface to the server.
    transport: { ...rest.transport, ...host !== undefined && { host }, ...port !== undefined && { port } }
  }
}

/** Such as "single node in ./raft". A lone node that others have joined since is told by its number of members. */
export const describeStore = (terms: NodeTerms, dataDir: string, members: number = 1): string => {
  const peers = listPeers(terms)
  const lone = members > 1 ? `one of ${members} nodes` : "single node"
  const bucket = typeof terms.backup === "object" ? terms.backup.url : terms.backup
  // The URL may not have been checked yet, and so may have a password.
  return `${peers.length > 0 ? `replica of ${peers.join(", ")}` : lone} in ${dataDir}` +
    (bucket === undefined ? "" : `, with the bucket ${bucket.replace(/^(?!file:\/\/\/).*@|\?.*/gs, "***")}`)
}
