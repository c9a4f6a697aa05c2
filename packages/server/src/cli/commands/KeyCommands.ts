/** `secret`, `init` and `keys`: make a secret, and manage a node's keys. They need no running node. */
import { Effect } from "effect"
import { Argument, Command } from "effect/cli"
import { newSecret } from "../../access/Secrets.ts"
import { failed } from "../ExitStatus.ts"
import { choice, dataDir, Json, orUndefined } from "../Flags.ts"
import { noteLine, printJson, printLine, table } from "../Output.ts"
import { escapeField } from "../streams/Escaping.ts"

const loadKeys = Effect.map(Effect.promise(() => import("@distkv/transport-ssh")), ({ Keys }) => Keys)

/** These commands write nothing to a cluster, so a file that cannot be used never leaves an unknown outcome. */
const onFiles = <A, E extends { readonly _tag: string; readonly message: string }, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.mapError(effect, (error) => error._tag === "StorageFailed" ? failed(error.message) : error)

/** Runs a change of key files. Those that root creates get the directory's owner, whose node must read them. */
const changeFiles = <A, E extends { readonly _tag: string; readonly message: string }>(
  dataDir: string,
  change: Effect.Effect<A, E>
) =>
  Effect.promise(() => import("@distkv/storage-lmdb/internal")).pipe(
    Effect.flatMap(({ keepOwner }) => keepOwner(dataDir)),
    Effect.andThen(change),
    Effect.scoped,
    onFiles
  )

/** Instructions for exchanging keys by hand. */
export const keyExchangeSteps = (dataDir: string, line: string): ReadonlyArray<string> => [
  "This node's public key. Replicas with a secret and --peers exchange their keys by themselves. In a cluster made " +
  "by hand, add this line to the authorized.keys of every other node:",
  line,
  `Add the other nodes' public keys to ${dataDir}/authorized.keys (distkv keys authorize FILE --data-dir ${dataDir}).`
]

export const secretCommand = Command.make("secret", {}, () =>
  Effect.gen(function*() {
    const secret = newSecret()
    yield* (yield* Json) ? printJson({ secret }) : printLine(secret)
  })).pipe(
    Command.withDescription("Print a new random secret, for DISTKV_SECRET, --secret-file or --operator-token-file")
  )

export const initCommand = Command.make("init", {
  dataDir,
  keyType: choice("key-type", ["ed25519", "rsa"], "The type of key to create (default: ed25519)").pipe(
    orUndefined
  )
}, ({ dataDir, keyType }) =>
  Effect.gen(function*() {
    const keys = yield* loadKeys
    const { created, key } = yield* changeFiles(dataDir, keys.init(dataDir, { keyType }))
    if (yield* Json) {
      return yield* printJson({ created, publicKey: key.publicKey, fingerprint: key.fingerprint, file: key.file })
    }
    yield* noteLine(
      created ? `created ${key.file} (${key.fingerprint})` : `${key.file} already exists (${key.fingerprint})`
    )
    const [what, line, others] = keyExchangeSteps(dataDir, key.line)
    yield* noteLine(what!)
    yield* printLine(line!)
    yield* noteLine(others!)
  })).pipe(Command.withDescription("Create a node's key pair, and show which keys to exchange with the other nodes"))

const show = Command.make("show", { dataDir }, ({ dataDir }) =>
  Effect.gen(function*() {
    const keys = yield* loadKeys
    const key = yield* onFiles(keys.show(dataDir))
    yield* (yield* Json)
      ? printJson({ publicKey: key.publicKey, fingerprint: key.fingerprint, file: key.file })
      : printLine(key.line)
  })).pipe(Command.withDescription("Print the node's public key, as a line for the authorized.keys of other nodes"))

const list = Command.make("list", { dataDir }, ({ dataDir }) =>
  Effect.gen(function*() {
    const keys = yield* loadKeys
    const trusted = yield* onFiles(keys.list(dataDir))
    if (yield* Json) return yield* printJson(trusted)
    for (const line of trusted.refused) yield* noteLine(`${line.file}, line ${line.line} is ignored: ${line.reason}`)
    const rows = trusted.keys.map((key) => [
      key.fingerprint,
      key.type,
      key.own ? "this node" : escapeField(key.comment),
      `${key.file}:${key.line}`
    ])
    for (const line of table([["FINGERPRINT", "TYPE", "COMMENT", "WHERE"], ...rows])) yield* printLine(line)
  })).pipe(Command.withDescription("List the keys that the node trusts"))

const authorize = Command.make("authorize", {
  dataDir,
  file: Argument.String("file").pipe(Argument.withDescription("A file with public keys, or the key itself"))
}, ({ dataDir, file }) =>
  Effect.gen(function*() {
    const keys = yield* loadKeys
    const { added, known } = yield* changeFiles(dataDir, keys.authorize(dataDir, file))
    if (yield* Json) return yield* printJson({ added, known })
    for (const key of added) yield* printLine(`authorized ${key.fingerprint} ${escapeField(key.comment)}`.trimEnd())
    for (const key of known) yield* printLine(`${key.fingerprint} is already authorized (${key.file}:${key.line})`)
  })).pipe(Command.withDescription("Trust the public keys in a file; a running node needs no restart"))

const revoke = Command.make("revoke", {
  dataDir,
  fingerprint: Argument.String("fingerprint").pipe(
    Argument.withDescription("The key's fingerprint, SHA256:…, as shown by keys list")
  )
}, ({ dataDir, fingerprint }) =>
  Effect.gen(function*() {
    const keys = yield* loadKeys
    const removed = yield* changeFiles(dataDir, keys.revoke(dataDir, fingerprint))
    if (yield* Json) return yield* printJson({ removed })
    for (const key of removed) yield* printLine(`revoked ${key.fingerprint} (${key.file}:${key.line})`)
  })).pipe(
    Command.withDescription("Stop trusting a key; a running node closes the connections that use it")
  )

export const keysCommand = Command.make("keys").pipe(
  Command.withDescription("Show and edit a node's keys"),
  Command.withSubcommands([show, list, authorize, revoke])
)
