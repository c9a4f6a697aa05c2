/** Lets a client use `ssh://` endpoints: `DistKvClient.make({ endpoints, ssh: yield* SshTunnels.make() })`. */
import { type HostPort, InvalidRequest } from "@distkv/core"
import { formatHostPort } from "@distkv/core/internal"
import { Effect, Result } from "effect"
import { homedir } from "node:os"
import * as path from "node:path"
import { readFile } from "../keys/KeyFiles.ts"
import { decodeText } from "../keys/KeyText.ts"
import { readKey } from "../keys/OwnKey.ts"
import { byFingerprints, byKnownHosts, type HostCheck } from "./KnownHosts.ts"
import { type Login, TunnelConnection, username } from "./TunnelConnection.ts"

/** The options of `SshTunnels.make`. */
export interface Options {
  /** The path of the private key. Default: `id_ed25519`, `id_ecdsa` and `id_rsa` in `~/.ssh`, and the agent's keys. */
  readonly keyFile?: string | undefined
  /** The socket of the SSH agent, which is used if there is no `keyFile`. Default: `SSH_AUTH_SOCK`. */
  readonly agent?: string | undefined
  /** The fingerprints of the nodes' keys, as `distkv keys show` prints them. They replace `knownHostsFile`. */
  readonly hostKeys?: ReadonlyArray<string> | undefined
  /** The path of a file with the nodes' keys. Default: `~/.ssh/known_hosts`. */
  readonly knownHostsFile?: string | undefined
}

/** The option `ssh` of a client. */
export interface SshTunnels {
  /** `address` is the one of the host's addresses to connect to, and `signal` ends the attempt. */
  readonly open: (
    node: HostPort,
    options?: { readonly address?: string | undefined; readonly signal?: AbortSignal | undefined }
  ) => Promise<object>
}

const invalid = (message: string) => new InvalidRequest({ message })

const inHome = (name: string): string => path.join(homedir(), ".ssh", name)

/** The key in a file, or none if there is no such file. */
const keyAt = (file: string): Effect.Effect<Login["keys"], InvalidRequest> =>
  Effect.mapBoth(readKey(file, "add it to the SSH agent with ssh-add, and omit --ssh-key (keyFile in code)"), {
    onFailure: ({ message }) => invalid(message),
    onSuccess: (key): Login["keys"] =>
      key === null ? [] : [{ name: `the key ${file}`, method: { type: "publickey", username, key: key.privateKey } }]
  })

const loadKeys = Effect.fnUntraced(function*(
  { agent = process.env["SSH_AUTH_SOCK"] ?? "", keyFile }: Options
): Effect.fn.Return<Login["keys"], InvalidRequest> {
  if (keyFile !== undefined) {
    if (keyFile.endsWith(".pub")) return yield* invalid(`${keyFile} is a public key: give the file without .pub`)
    const keys = yield* keyAt(keyFile)
    return keys.length > 0 ? keys : yield* invalid(`the SSH key ${keyFile} does not exist`)
  }
  const found = yield* Effect.forEach(
    ["id_ed25519", "id_ecdsa", "id_rsa"],
    (name) => Effect.result(keyAt(inHome(name)))
  )
  // Keys with a passphrase cannot be read, but the agent may have them.
  const keys = found.filter(Result.isSuccess).flatMap(({ success }) => success)
  if (agent !== "") keys.push({ name: "the keys of the SSH agent", method: { type: "agent", username, agent } })
  if (keys.length > 0) return keys
  return yield* found.find(Result.isFailure)?.failure ??
    invalid(`there is no SSH agent, and no key in ${inHome("")}: give one with --ssh-key (keyFile in code)`)
})

const makeHostCheck = Effect.fnUntraced(function*(
  { hostKeys, knownHostsFile }: Options
): Effect.fn.Return<HostCheck, InvalidRequest> {
  if (hostKeys !== undefined) {
    const wrong = hostKeys.find((text) => !/^SHA256:[A-Za-z0-9+/]{43}$/.test(text))
    if (wrong === undefined) return byFingerprints(hostKeys)
    return yield* invalid(`a host key must be SHA256:…, as distkv keys show prints it, not ${JSON.stringify(wrong)}`)
  }
  const file = knownHostsFile ?? inHome("known_hosts")
  const content = yield* Effect.mapError(readFile(file), ({ message }) => invalid(message))
  if (content === null) {
    return knownHostsFile === undefined ? byKnownHosts(file, "") : yield* invalid(`${file} does not exist`)
  }
  return byKnownHosts(file, decodeText(content))
})

/**
 * Reads the keys. Connections are opened when calls need them, one for each node, and closed when they are idle. A
 * node whose key is not known is never accepted.
 */
export const make = Effect.fnUntraced(function*(options: Options = {}): Effect.fn.Return<SshTunnels, InvalidRequest> {
  const login: Login = { keys: yield* loadKeys(options), checkHost: yield* makeHostCheck(options) }
  const connections = new Map<string, TunnelConnection>()
  return {
    open: (node, { address, signal } = {}) => {
      const id = `${formatHostPort(node)} ${address ?? ""}`
      const known = connections.get(id)
      const connection = known?.isOpen === true ? known : new TunnelConnection(node, login, address)
      for (const [other, { isOpen }] of connections) if (!isOpen) connections.delete(other)
      connections.set(id, connection)
      return connection.open(signal)
    }
  }
})
