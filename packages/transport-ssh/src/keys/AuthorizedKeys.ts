/**
 * OpenSSH's authorized_keys format: one public key per line, as `type base64 comment`, with `#` comments and blank
 * lines.
 *
 * A line with options is refused rather than read without them, because options restrict access, and ignoring them
 * would widen it. For the same reason, no line is read more leniently than by sshd.
 */
import type { PublicKey } from "@distkv/core"
import { isError } from "@distkv/core/internal"
import { createHash, timingSafeEqual } from "node:crypto"
import ssh2 from "ssh2"
import { decodeText, splitLines, toUtf8 } from "./KeyText.ts"

/** The key types that a node may have. RSA keys need at least 2,048 bits and sign with SHA-2. */
export const keyTypes = ["ssh-ed25519", "ecdsa-sha2-nistp256", "ssh-rsa"] as const
export type KeyType = (typeof keyTypes)[number]

/** The minimum size of an RSA key, in bits. */
export const minimumRsaBits = 2048

/** The part of ssh2's parsed key that is used here, so that users of this package do not need ssh2's types. */
export interface VerifyingKey {
  /** Returns an error if the signature cannot be read. */
  readonly verify: (data: Buffer, signature: Buffer, algorithm?: string) => boolean | Error
}

/** A valid public key. */
export interface AuthorizedKey {
  readonly type: KeyType
  readonly publicKey: PublicKey
  /** `SHA256:` and 43 characters, as `ssh-keygen -l` writes it. */
  readonly fingerprint: string
  /** The text after the key on its line. It must not be trusted. */
  readonly comment: string
  /** The key's line number, from 1. */
  readonly line: number
  /** SHA-256 of the key's wire form, for comparisons in constant time. */
  readonly digest: Buffer
  readonly parsed: VerifyingKey
}

/** A line without an acceptable key, and the reason. */
export interface RejectedLine {
  readonly line: number
  readonly reason: string
}

export interface ParsedKeys<Key = AuthorizedKey> {
  readonly keys: ReadonlyArray<Key>
  readonly rejected: ReadonlyArray<RejectedLine>
}

const hashKey = (blob: Uint8Array): Buffer => createHash("sha256").update(blob).digest()

/** The fingerprint of a key's wire form, as `ssh-keygen -l` writes it. */
export const fingerprintOf = (blob: Uint8Array): string =>
  `SHA256:${hashKey(blob).toString("base64").replace(/=+$/, "")}`

/** The wire form of a key given as `type base64`. */
export const blobOf = (publicKey: string): Buffer => Buffer.from(publicKey.split(" ")[1] ?? "", "base64")

/** Writes a key's wire form as `type base64`. */
export const encodePublicKey = (type: string, blob: Uint8Array): PublicKey =>
  `${type} ${Buffer.from(blob).toString("base64")}` as PublicKey

const isKeyType = (type: string): type is KeyType => keyTypes.some((known) => known === type)

const looksLikeKeyType = (word: string): boolean => /^(ssh-|ecdsa-|sk-|webauthn-)/.test(word)

/** The end of an options field: the first blank outside quotes, or -1 if a closing quote is missing. */
const endOfOptions = (line: string): number => {
  let quoted = false
  for (let i = 0; i < line.length; i++) {
    if (line[i] === "\\" && line[i + 1] === '"') i++
    else if (line[i] === '"') quoted = !quoted
    else if (!quoted && (line[i] === " " || line[i] === "\t")) return i
  }
  return quoted ? -1 : line.length
}

/** The number of bits of an RSA key's modulus, read from its wire form: type, exponent, modulus. */
const rsaBits = (blob: Buffer): number => {
  let at = 0
  for (let field = 0; field < 2; field++) at += 4 + blob.readUInt32BE(at)
  const modulus = blob.subarray(at + 4, at + 4 + blob.readUInt32BE(at))
  const first = modulus.findIndex((byte) => byte !== 0)
  return first < 0 ? 0 : (modulus.length - first - 1) * 8 + (32 - Math.clz32(modulus[first] ?? 0))
}

/** Parses `type base64 comment`. Returns the reason if the key is not accepted. */
const parseKeyLine = (text: string, line: number): AuthorizedKey | string => {
  const match = /^([^ \t]+)[ \t]+([^ \t]+)(?:[ \t]+(.*))?$/s.exec(text)
  if (match === null) return "not a public key"
  const [, type = "", base64 = "", comment = ""] = match
  if (/-cert-v0\d@openssh\.com$/.test(type)) return "certificates are not supported"
  if (!isKeyType(type)) return `keys of type ${JSON.stringify(type)} are not supported`
  const blob = Buffer.from(base64, "base64")
  if (blob.toString("base64").replace(/=+$/, "") !== base64.replace(/=+$/, "")) return "the key is not valid base64"
  const parsed = ssh2.utils.parseKey(`${type} ${base64}`)
  if (isError(parsed) || Array.isArray(parsed)) return "the key cannot be read"
  if (parsed.isPrivateKey() || parsed.type !== type || !parsed.getPublicSSH().equals(blob)) {
    return "the key is not in its canonical form"
  }
  if (type === "ssh-rsa" && rsaBits(blob) < minimumRsaBits) {
    return `the RSA key has ${rsaBits(blob)} bits, but needs at least ${minimumRsaBits}`
  }
  return {
    type,
    publicKey: encodePublicKey(type, blob),
    fingerprint: fingerprintOf(blob),
    comment: comment.trim(),
    line,
    digest: hashKey(blob),
    parsed
  }
}

/** Applies the options of a line, which may be empty, to its key. Returns the reason if they are not accepted. */
type WithOptions<Key> = (key: AuthorizedKey, options: string) => Key | string

const parseLine = <Key>(text: string, line: number, withOptions: WithOptions<Key>): Key | string => {
  const end = looksLikeKeyType(text) ? 0 : endOfOptions(text)
  if (end < 0) return "a closing quote is missing"
  const rest = text.slice(end).replace(/^[ \t]+/, "")
  if (/^(?:role|prefix)=/.test(rest)) return "options must be separated by commas, without blanks"
  const key = looksLikeKeyType(rest) ? parseKeyLine(rest, line) : "not a public key"
  return typeof key === "string" ? key : withOptions(key, text.slice(0, end))
}

const withoutOptions: WithOptions<AuthorizedKey> = (key, options) => {
  if (options === "") return key
  return /\b(?:role|prefix)=/i.test(options)
    ? "a key with a role or a prefix belongs in authorized.clients; this file is for the keys of nodes"
    : `options are not supported (${options}); write the line without them, or remove the key`
}

/**
 * A line without surrounding blanks. Windows programs end lines with an additional carriage return, and begin a text
 * with a byte order mark, which another program may then have appended to the file.
 */
const trimmed = (line: Uint8Array): string =>
  decodeText(line).replace(/^\uFEFF/, "").replace(/^[ \t]+/, "").replace(/[ \t\r\n]+$/, "")

const keyAfterReturn =
  "the key after the carriage return is ignored, since only a line feed ends a line; use line feeds"

/** Parses a whole file. Never fails: lines without an acceptable key are listed with the reason. */
export const parseAuthorizedKeys = (file: Uint8Array | string): ParsedKeys => parseKeyFile(file, withoutOptions)

/** The same for a file with options. The first line of a key counts; `repeated` gives the reason to report others. */
export const parseKeyFile = <Key extends AuthorizedKey>(
  file: Uint8Array | string,
  withOptions: WithOptions<Key>,
  repeated?: (first: Key) => string
): ParsedKeys<Key> => {
  const keys = new Map<PublicKey, Key>()
  const rejected: Array<RejectedLine> = []
  splitLines(toUtf8(Buffer.from(file))).forEach((raw, index) => {
    const line = trimmed(raw)
    if (/\r[ \t]*(ssh-|ecdsa-|role=|prefix=)/.test(line)) rejected.push({ line: index + 1, reason: keyAfterReturn })
    if (line === "" || line.startsWith("#")) return
    const parsed = parseLine(line, index + 1, withOptions)
    if (typeof parsed === "string") rejected.push({ line: index + 1, reason: parsed })
    else if (!keys.has(parsed.publicKey)) keys.set(parsed.publicKey, parsed)
    else if (repeated !== undefined) rejected.push({ line: index + 1, reason: repeated(keys.get(parsed.publicKey)!) })
  })
  return { keys: [...keys.values()], rejected }
}

/** The key with this wire form. Compares all keys in constant time. */
export const findKey = <Key extends AuthorizedKey>(keys: ReadonlyArray<Key>, blob: Uint8Array): Key | undefined => {
  const digest = hashKey(blob)
  let found: Key | undefined
  for (const key of keys) if (timingSafeEqual(key.digest, digest)) found = key
  return found
}
