/**
 * The keys in a data directory: a node's own pair, and the public keys that it trusts.
 *
 * A key in `authorized.keys` or in `authenticated.key` (the name in the Go library's documentation) is trusted. All of
 * this works without a running node; a running one notices changes by itself.
 */
import { InvalidRequest, NotFound, type PublicKey, type StorageFailed } from "@distkv/core"
import { Effect } from "effect"
import * as os from "node:os"
import * as path from "node:path"
import { type AuthorizedKey, keyTypes, parseAuthorizedKeys, type RejectedLine } from "./AuthorizedKeys.ts"
import { foreignPublicKey } from "./ForeignKeys.ts"
import { createFile, readFile, replaceFile, whileLocked } from "./KeyFiles.ts"
import { splitLines } from "./KeyText.ts"
import { ensureOwnKey, findOwnKey, type NewKeyType, type OwnKey } from "./OwnKey.ts"

/** The files that are read, in this order; `authorize` writes into the first. */
export const trustFiles = ["authorized.keys", "authenticated.key"] as const

/** The public half of a node's own key. */
export interface NodeKey {
  readonly type: string
  readonly publicKey: PublicKey
  /** The line to add to the `authorized.keys` of the other nodes. */
  readonly line: string
  /** `SHA256:…`, as `ssh-keygen -l` writes it. */
  readonly fingerprint: string
  /** The private key's file. */
  readonly file: string
}

/** A trusted key and its location. */
export interface TrustedKey {
  readonly type: string
  readonly publicKey: PublicKey
  readonly fingerprint: string
  readonly comment: string
  readonly file: string
  readonly line: number
  /** True for this node's own key. */
  readonly own: boolean
}

/** A line that is ignored, and the reason. */
export interface RefusedLine extends RejectedLine {
  readonly file: string
}

/** The options of `Keys.init`. */
export interface InitOptions {
  /** The type of a newly created key. Default: `ed25519`. */
  readonly keyType?: NewKeyType | undefined
  /** The comment of a newly created key. Default: `distkv@` and the host name. */
  readonly comment?: string | undefined
}

const invalid = (message: string) => new InvalidRequest({ message })

const publicView = ({ privateKey: _, ...key }: OwnKey): NodeKey => key

/** Creates the key pair and `authorized.keys`, which starts with the node's own key, if they do not exist. */
export const prepare = Effect.fnUntraced(function*(
  dataDir: string,
  options: InitOptions
): Effect.fn.Return<{ readonly key: OwnKey; readonly created: boolean }, InvalidRequest | StorageFailed> {
  const comment = options.comment ?? `distkv@${os.hostname()}`
  if (/[\r\n\0]/.test(comment)) return yield* invalid("the comment of a key must be a single line")
  const made = yield* ensureOwnKey(dataDir, { type: options.keyType ?? "ed25519", comment })
  yield* createFile(path.join(dataDir, trustFiles[0]), `${made.key.line}\n`, 0o644)
  return made
})

/**
 * Creates the directory, the key pair and `authorized.keys` if they do not exist. An existing `id_rsa` or `id_ed25519`
 * is kept. `created` is true if the key pair is new.
 */
export const init = Effect.fnUntraced(function*(
  dataDir: string,
  options: InitOptions = {}
): Effect.fn.Return<{ readonly key: NodeKey; readonly created: boolean }, InvalidRequest | StorageFailed> {
  const { key, created } = yield* prepare(dataDir, options)
  return { key: publicView(key), created }
})

/** The node's own key. Fails with `NotFound` if there is none yet. */
export const show = Effect.fnUntraced(function*(
  dataDir: string
): Effect.fn.Return<NodeKey, NotFound | InvalidRequest | StorageFailed> {
  const key = yield* findOwnKey(dataDir)
  if (key === null) {
    return yield* new NotFound({ message: `there is no key in ${dataDir}; run distkv init to create one` })
  }
  return publicView(key)
})

const trusted = (key: AuthorizedKey, file: string, own: OwnKey | null): TrustedKey => ({
  type: key.type,
  publicKey: key.publicKey,
  fingerprint: key.fingerprint,
  comment: key.comment,
  file,
  line: key.line,
  own: own?.publicKey === key.publicKey
})

/** All trusted keys, and the lines that are ignored. A key in both files is listed twice. */
export const list = Effect.fnUntraced(function*(dataDir: string): Effect.fn.Return<
  { readonly keys: ReadonlyArray<TrustedKey>; readonly refused: ReadonlyArray<RefusedLine> },
  InvalidRequest | StorageFailed
> {
  const own = yield* findOwnKey(dataDir)
  const keys: Array<TrustedKey> = []
  const refused: Array<RefusedLine> = []
  for (const name of trustFiles) {
    const file = path.join(dataDir, name)
    const parsed = parseAuthorizedKeys((yield* readFile(file)) ?? "")
    for (const key of parsed.keys) keys.push(trusted(key, file, own))
    for (const line of parsed.rejected) refused.push({ ...line, file })
  }
  return { keys, refused }
})

const isLine = (text: string): boolean => keyTypes.some((type) => text.trimStart().startsWith(`${type} `))

const readSource = Effect.fnUntraced(function*(
  fileOrLine: string
): Effect.fn.Return<ReadonlyArray<AuthorizedKey>, InvalidRequest | StorageFailed> {
  const source = isLine(fileOrLine) ? "the key" : fileOrLine
  const content = isLine(fileOrLine) ? Buffer.from(fileOrLine) : yield* readFile(fileOrLine)
  if (content === null) return yield* invalid(`${source} is neither a public key nor an existing file`)
  const foreign = foreignPublicKey(content.toString("latin1"), source)
  if (foreign !== null) return yield* invalid(`${source} ${foreign}`)
  const { keys, rejected: [refusal] } = parseAuthorizedKeys(content)
  if (refusal !== undefined) return yield* invalid(`${source}, line ${refusal.line}: ${refusal.reason}`)
  if (keys.length === 0) return yield* invalid(`${source} contains no public key`)
  return keys
})

/** A comment can have control characters that other programs read as the end of a line. */
const formatLine = ({ comment, publicKey }: AuthorizedKey): string =>
  `${publicKey} ${comment.replace(/\p{Cc}+/gu, " ")}`.trim()

/**
 * Trusts the public keys in a file, or a single key given as `type base64 comment`. If one of them is not acceptable,
 * it fails with `InvalidRequest` and adds none. Keys that are already trusted are not added again.
 */
export const authorize = Effect.fnUntraced(function*(dataDir: string, fileOrLine: string): Effect.fn.Return<
  { readonly added: ReadonlyArray<TrustedKey>; readonly known: ReadonlyArray<TrustedKey> },
  InvalidRequest | StorageFailed
> {
  const keys = yield* readSource(fileOrLine)
  const file = path.join(dataDir, trustFiles[0])
  return yield* whileLocked(file, add(dataDir, file, keys))
})

const add = Effect.fnUntraced(function*(dataDir: string, file: string, keys: ReadonlyArray<AuthorizedKey>) {
  const before = yield* list(dataDir)
  const known = before.keys.filter((old) => keys.some((key) => key.publicKey === old.publicKey))
  const fresh = keys.filter((key) => !known.some((old) => old.publicKey === key.publicKey))
  if (fresh.length === 0) return { added: [], known }
  const content = (yield* readFile(file)) ?? Buffer.alloc(0)
  if (content.subarray(0, 2).includes(0)) {
    return yield* invalid(`cannot add a key to ${file}, which is not text: save it as UTF-8`)
  }
  const isCut = content.length > 0 && content.at(-1) !== 0x0a
  const lines = fresh.map((key) => `${formatLine(key)}\n`).join("")
  yield* replaceFile(file, Buffer.concat([content, Buffer.from(isCut ? `\n${lines}` : lines)]))
  const after = yield* list(dataDir)
  return { added: after.keys.filter((key) => fresh.some((one) => one.publicKey === key.publicKey)), known }
})

const withoutPadding = (fingerprint: string): string => fingerprint.trim().replace(/^SHA256:/, "").replace(/=+$/, "")

/**
 * Stops trusting the key with this fingerprint (`SHA256:…`): removes it from both files, and returns what was removed.
 * A running node closes its connections. Fails with `NotFound` if no trusted key has this fingerprint.
 */
export const revoke = Effect.fnUntraced(function*(
  dataDir: string,
  fingerprint: string
): Effect.fn.Return<ReadonlyArray<TrustedKey>, NotFound | InvalidRequest | StorageFailed> {
  const before = yield* list(dataDir)
  const removed = before.keys.filter((key) => withoutPadding(key.fingerprint) === withoutPadding(fingerprint))
  const [gone] = removed
  if (gone === undefined) {
    return yield* new NotFound({
      message: `no trusted key in ${dataDir} has the fingerprint ${fingerprint}; distkv keys list shows them`
    })
  }
  for (const file of new Set(removed.map((key) => key.file))) {
    yield* whileLocked(file, remove(file, gone.publicKey))
  }
  return removed
})

/** Removes the lines of a key; every other line keeps its bytes. */
const remove = Effect.fnUntraced(function*(file: string, publicKey: PublicKey) {
  const lines = splitLines((yield* readFile(file)) ?? Buffer.alloc(0))
  const kept = lines.filter((line) => !parseAuthorizedKeys(line).keys.some((key) => key.publicKey === publicKey))
  if (kept.length < lines.length) yield* replaceFile(file, Buffer.concat(kept))
})
