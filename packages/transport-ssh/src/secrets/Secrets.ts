/** Reads and checks the secrets of a cluster. No message shows any part of one. */
import { InvalidRequest } from "@distkv/core"
import type { Mac } from "@distkv/core/internal"
import { readFileStart } from "@distkv/files/internal"
import { decodeFile } from "@distkv/files/text"
import { Effect, Redacted } from "effect"
import { createHmac, scryptSync } from "node:crypto"

/** One secret, or several separated by commas or line breaks. */
type SecretText = string | Redacted.Redacted

/** Where the secrets come from. Give at most one of the two. */
export interface SecretOptions {
  /**
   * The secret with which replicas introduce their keys to each other, of at least 32 characters: `distkv secret` makes
   * one. To change it, give up to four for a while. With a secret, the keys of all members are trusted.
   */
  readonly secret?: SecretText | ReadonlyArray<SecretText> | undefined
  /** A file with the secrets, one in each line. It is read at the start. */
  readonly secretFile?: string | undefined
}

const shortest = 32
export const maxSecrets = 4
/** The file may be a device without an end. */
const maxFileBytes = 16 * 1024

const remedy = "make one with distkv secret, and give all replicas the same"

const invalid = (message: string): InvalidRequest => new InvalidRequest({ message })

/** A secret may have been given in place of a file's name: one of `distkv secret`, or in hexadecimal or base64. */
const mayBeSecret = (name: string): boolean => /dkv_\w{28}|^(?!\/)[\w+/=,-]{32,}\s*$/.test(name)

const readFile = Effect.fnUntraced(function*(file: string): Effect.fn.Return<string, InvalidRequest> {
  const name = mayBeSecret(file) ? "that was named" : file
  const bytes = yield* Effect.tryPromise({
    try: () => readFileStart(file, maxFileBytes + 1),
    catch: (cause) => invalid(`the secret file ${name} cannot be read (${(cause as NodeJS.ErrnoException).code})`)
  })
  if (bytes.length > maxFileBytes) return yield* invalid(`the secret file ${name} is larger than 16 KiB; ${remedy}`)
  const notText = () =>
    invalid(`the secret file ${name} does not contain text in UTF-8, or in UTF-16 with a byte order mark; ${remedy}`)
  // Bytes that are not text would all be read as the same character.
  const text = yield* Effect.try({ try: () => decodeFile(bytes, { fatal: true }), catch: notText })
  return text.includes("\0") ? yield* notText() : text
})

/** A comment must not count: it would be a secret that everybody knows. */
const split = (text: string): ReadonlyArray<string> =>
  text.split(/[\r\n]/).filter((line) => !line.trim().startsWith("#")).flatMap((line) => line.split(","))
    .map((secret) => secret.trim()).filter((secret) => secret !== "")

/** As in `NAME="dkv_…" # new`. All of it would count, and differ from the secret of the other replicas. */
const hasSurroundings = (secret: string): boolean => /dkv_[0-9a-f]{64}/.test(secret) && /[\s"'=;#]/.test(secret)

/** The secrets that the options give; none if they give none. */
export const readSecrets = Effect.fnUntraced(function*(
  { secret, secretFile }: SecretOptions
): Effect.fn.Return<ReadonlyArray<Redacted.Redacted>, InvalidRequest> {
  if (secret === undefined && secretFile === undefined) return []
  if (secret !== undefined && secretFile !== undefined) {
    return yield* invalid("give a secret or a secret file, not both")
  }
  const given: ReadonlyArray<unknown> = secretFile === undefined ? [secret].flat() : [yield* readFile(secretFile)]
  const texts = given.map((one) => Redacted.isRedacted(one) ? Redacted.value(one) : one)
  if (!texts.every((text) => typeof text === "string")) return yield* invalid(`a secret must be a string; ${remedy}`)
  const secrets = [...new Set(texts.flatMap(split))]
  const source = secretFile === undefined ? "the secret" : `the secret in ${secretFile}`
  if (secrets.length === 0) return yield* invalid(`${source} is empty; ${remedy}`)
  if (secrets.length > maxSecrets) return yield* invalid(`at most ${maxSecrets} secrets can be given at a time`)
  if (secrets.some((one) => one.length < shortest)) {
    return yield* invalid(`${source} is too short: each needs at least ${shortest} characters; ${remedy}`)
  }
  if (secrets.some(hasSurroundings)) {
    return yield* invalid(
      `${source} has other text around it: leave out quotes, names and comments, and separate secrets by commas or lines`
    )
  }
  return secrets.map((one) => Redacted.make(one))
})

/**
 * scrypt makes it expensive to guess a weak secret from a proof, which any host that this node dials is sent. It runs
 * once, at the start, and blocks: its asynchronous form would wait in libuv's pool. Clusters with different names
 * get different keys from one secret.
 */
export const deriveMac = (secret: Redacted.Redacted, cluster: string | null = null): Effect.Effect<Mac> =>
  Effect.sync(() => {
    const key = scryptSync(
      Redacted.value(secret),
      `distkv cluster secret${cluster === null ? "" : ` of ${cluster}`}`,
      32
    )
    return (text) => createHmac("sha256", key).update(text).digest("hex")
  })
