/** A node's own key pair: `id_ed25519` or `id_rsa` in its data directory, readable by its owner only. */
import { InvalidRequest, type PublicKey, type StorageFailed } from "@distkv/core"
import { isError } from "@distkv/core/internal"
import { Effect } from "effect"
import type { Stats } from "node:fs"
import * as path from "node:path"
import ssh2 from "ssh2"
import { encodePublicKey, type KeyType, keyTypes, parseAuthorizedKeys } from "./AuthorizedKeys.ts"
import { cleanPem, fromPkcs8, unreadablePrivateKey } from "./ForeignKeys.ts"
import { createFile, makeDirectory, readFile, rightsOf, setMode } from "./KeyFiles.ts"
import { makeEd25519, makeRsa } from "./OpenSshKey.ts"

/** The types of new keys. An existing key may have any supported type. */
export type NewKeyType = "ed25519" | "rsa"

/** The names of private key files, in the order of preference. */
export const privateKeyFiles = ["id_ed25519", "id_rsa"] as const

/** A node's key. `privateKey` is the file's text, which must be used for the handshake only. */
export interface OwnKey {
  readonly type: KeyType
  readonly publicKey: PublicKey
  /** The public key with its comment, as a line for the `authorized.keys` of other nodes. */
  readonly line: string
  readonly fingerprint: string
  /** The private key's file. */
  readonly file: string
  readonly privateKey: string
}

const invalid = (message: string) => new InvalidRequest({ message })

/**
 * Checks permissions as OpenSSH does: only those of the user's own keys. Another user's key is readable on purpose,
 * such as a mounted secret that the process's group may read. Windows has no permission bits to check.
 */
const isExposed = ({ mode, uid }: Stats): boolean => uid === process.getuid?.() && (mode & 0o077) !== 0

const formatMode = ({ mode }: Stats): string => (mode & 0o777).toString(8).padStart(4, "0")

const checkMode = (file: string, rights: Stats): Effect.Effect<void, InvalidRequest> =>
  isExposed(rights)
    ? Effect.fail(invalid(
      `the private key ${file} is accessible to other users (mode ${formatMode(rights)}): ` +
        `run chmod 600 ${file}`
    ))
    : Effect.void

/**
 * Kubernetes opens a volume's files to the pod's `fsGroup` at each mount. If this fails, `checkMode` refuses the key.
 */
const tightenMode = Effect.fnUntraced(function*(file: string): Effect.fn.Return<void, StorageFailed> {
  const rights = yield* rightsOf(file)
  if (rights === null || !rights.isFile() || !isExposed(rights)) return
  yield* Effect.matchEffect(setMode(file, rights.mode & 0o700), {
    onFailure: ({ message }) => Effect.logWarning(message),
    onSuccess: () =>
      Effect.logWarning(`the private key ${file} had mode ${formatMode(rights)}; now only its owner can read it`)
  })
})

const parsePrivate = (file: string, content: Buffer, comment: string, ifEncrypted: string): OwnKey | string => {
  if (content.length === 0) return "it is empty; remove it and run distkv init to create a new one"
  const text = fromPkcs8(cleanPem(content.toString("latin1")))
  const parsed = ssh2.utils.parseKey(text)
  if (isError(parsed) || Array.isArray(parsed)) {
    return isError(parsed) && /passphrase/i.test(parsed.message)
      ? `it is encrypted with a passphrase; ${ifEncrypted}`
      : unreadablePrivateKey(text, file)
  }
  if (!parsed.isPrivateKey()) return "it contains no private key"
  const type = keyTypes.find((known) => known === parsed.type)
  if (type === undefined) return `keys of type ${parsed.type} are not supported`
  const name = parsed.comment === "" ? comment : parsed.comment
  const line = `${encodePublicKey(type, parsed.getPublicSSH())} ${name}`.trim()
  const { keys: [key], rejected: [refusal] } = parseAuthorizedKeys(line)
  if (key === undefined) return refusal?.reason ?? "its public half cannot be read"
  return { type, publicKey: key.publicKey, line, fingerprint: key.fingerprint, file, privateKey: text }
}

/** The private key in a file; null if there is no such file. `ifEncrypted` is the remedy for a passphrase. */
export const readKey = Effect.fnUntraced(function*(
  file: string,
  ifEncrypted: string = `run ssh-keygen -p -N '' -f '${file}' to remove that`
): Effect.fn.Return<OwnKey | null, InvalidRequest | StorageFailed> {
  const rights = yield* rightsOf(file)
  if (rights === null) return null
  yield* checkMode(file, rights)
  const content = yield* readFile(file)
  if (content === null) return null
  const written = yield* readFile(`${file}.pub`)
  const comment = parseAuthorizedKeys(written ?? "").keys[0]?.comment ?? ""
  const key = parsePrivate(file, content, comment, ifEncrypted)
  if (typeof key === "string") return yield* invalid(`the private key ${file} cannot be used: ${key}`)
  return key
})

/** The key in this directory; null if there is none. `id_ed25519` takes precedence over `id_rsa`. */
export const findOwnKey = Effect.fnUntraced(function*(
  dataDir: string
): Effect.fn.Return<OwnKey | null, InvalidRequest | StorageFailed> {
  for (const name of privateKeyFiles) {
    const key = yield* readKey(path.join(dataDir, name))
    if (key !== null) return key
  }
  return null
})

const generate = (type: NewKeyType, comment: string): Effect.Effect<string> =>
  type === "ed25519"
    ? Effect.sync(() => makeEd25519(comment))
    : Effect.callback<string>((resume) => {
      makeRsa((error, pem) => resume(error === null ? Effect.succeed(pem) : Effect.die(error)))
    })

/**
 * Returns the key in this directory, and creates one if there is none. Concurrent processes get the same key. Also
 * writes a missing `.pub` file. If that fails for an existing key, only a warning is logged, because a node must start
 * even on a full disk.
 */
export const ensureOwnKey = Effect.fnUntraced(function*(dataDir: string, options: {
  readonly type: NewKeyType
  readonly comment: string
}): Effect.fn.Return<{ readonly key: OwnKey; readonly created: boolean }, InvalidRequest | StorageFailed> {
  yield* makeDirectory(dataDir)
  for (const name of privateKeyFiles) yield* tightenMode(path.join(dataDir, name))
  const found = yield* findOwnKey(dataDir)
  let created = false
  if (found === null) {
    const text = yield* generate(options.type, options.comment)
    created = yield* createFile(path.join(dataDir, `id_${options.type}`), text, 0o600)
  }
  const key = found ?? (yield* findOwnKey(dataDir))
  if (key === null) return yield* invalid(`the private key in ${dataDir} was removed while it was being created`)
  const line = key.line === key.publicKey && options.comment !== "" ? `${key.line} ${options.comment}` : key.line
  yield* createFile(`${key.file}.pub`, `${line}\n`, 0o644).pipe(
    Effect.catch((error) => created ? Effect.fail(error) : Effect.logWarning(error.message))
  )
  return { key: { ...key, line }, created }
})
