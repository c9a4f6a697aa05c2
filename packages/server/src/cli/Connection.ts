/** Connects commands to nodes. The client is loaded only by the commands that need it. */
import type { ClientOptions } from "@distkv/client"
import { certificatesIn, type InternalOptions } from "@distkv/client/internal"
import type { InvalidRequest } from "@distkv/core"
import { Effect, Result } from "effect"
import { createReadStream } from "node:fs"
import { buffer } from "node:stream/consumers"
import { type Credentials, findBoundToken, findGivenToken, readDirectory, readToken } from "./Credentials.ts"
import { findRunningNode } from "./DataDirectory.ts"
import { type CommandFailed, misused } from "./ExitStatus.ts"
import { defaultUrls, type EndpointFlags } from "./Flags.ts"
import { findLocalSocket } from "./LocalSocket.ts"
import { renewUrl } from "./Renewal.ts"
import { statFile } from "./streams/SameFile.ts"

/** Several times the size of all public authorities. The file may be a device without an end. */
const maxCaBytes = 4 * 1024 * 1024

/** SSH is loaded only if an endpoint needs it. */
const makeTunnels = Effect.fnUntraced(function*({ ssh, urls }: EndpointFlags) {
  if (!urls.some((url) => url.startsWith("ssh:"))) return undefined
  const { SshTunnels } = yield* Effect.promise(() => import("@distkv/transport-ssh"))
  return yield* SshTunnels.make(ssh)
})

/** Each client reads its files, but a pipe such as `<(…)` can be read only once. Undefined for other files. */
const readPipe = (what: string, file: string | undefined): Effect.Effect<Buffer | undefined, CommandFailed> =>
  file === undefined || statFile(file)?.isFile() !== false ? Effect.undefined : Effect.tryPromise({
    try: () => buffer(createReadStream(file, { end: maxCaBytes })),
    catch: (cause) => misused(`the ${what} ${file} cannot be read: ${(cause as Error).message}`)
  })

const readAuthorities = Effect.fnUntraced(function*(
  caFile: string | undefined
): Effect.fn.Return<Pick<ClientOptions, "ca" | "caFile">, CommandFailed> {
  const ca = yield* readPipe("CA file", caFile)
  if (ca === undefined) return { caFile }
  const certificates = certificatesIn(ca)
  return Result.isSuccess(certificates) ? { ca } : yield* misused(`the CA file ${caFile} ${certificates.failure}`)
})

const readCertificate = Effect.fnUntraced(function*(
  { certFile, keyFile }: EndpointFlags
): Effect.fn.Return<Pick<ClientOptions, "cert" | "key" | "certFile" | "keyFile">, CommandFailed> {
  if ((certFile === undefined) !== (keyFile === undefined)) {
    return yield* misused("--cert-file and --key-file must be used together")
  }
  const cert = yield* readPipe("TLS certificate", certFile)
  const key = keyFile === certFile ? cert : yield* readPipe("TLS key", keyFile)
  return { ...(cert === undefined ? { certFile } : { cert }), ...(key === undefined ? { keyFile } : { key }) }
})

/** Undefined if the caller acts as the operator. Only the flag `--data-dir` overrides the variables of a token. */
const chooseToken = (
  { certFile, dataDir, tokenFile }: EndpointFlags
): Effect.Effect<Credentials | undefined, CommandFailed> => {
  if (dataDir !== undefined) return tokenFile === undefined ? Effect.undefined : readToken(tokenFile)
  return Effect.map(findGivenToken(tokenFile), (token) => token ?? (certFile === undefined ? undefined : {}))
}

/** The options of a client, from the flags that all client commands share. Call it once: its files may be pipes. */
export const clientOptions = Effect.fnUntraced(function*(
  flags: EndpointFlags
): Effect.fn.Return<ClientOptions & InternalOptions, CommandFailed | InvalidRequest> {
  const { urls } = flags
  const token = yield* chooseToken(flags)
  const dataDir = flags.dataDir ?? (urls === defaultUrls ? yield* findRunningNode(defaultUrls[0]!) : undefined)
  const local = dataDir !== undefined && urls === defaultUrls ? yield* findLocalSocket(dataDir) : null
  if (local !== null) {
    // The socket itself gives the operator's rights. An address keeps the client from looking up a name.
    return { ...token, endpoints: ["http://127.0.0.1"], local }
  }
  const { url, ...credentials } = dataDir === undefined
    ? token ?? (yield* findBoundToken(urls))
    : yield* readDirectory(dataDir, token)
  const followsNode = url !== undefined && dataDir !== undefined && urls === defaultUrls
  return {
    ...credentials,
    ...(followsNode && { renew: () => ({ ...credentials.renew?.(), ...renewUrl(dataDir) }) }),
    ...(yield* readAuthorities(flags.caFile)),
    ...(yield* readCertificate(flags)),
    endpoints: followsNode ? [url] : urls,
    ssh: yield* makeTunnels(flags)
  }
})

/** A client of the nodes at these endpoints. */
export const connect = Effect.fnUntraced(function*(flags: EndpointFlags) {
  const { DistKvClient } = yield* Effect.promise(() => import("@distkv/client"))
  return yield* DistKvClient.make(yield* clientOptions(flags))
})
