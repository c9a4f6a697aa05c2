/** The token and the trusted authorities of a client. Those that come from files can be read again. */
import { InvalidRequest } from "@distkv/core/internal/contract"
import { Redacted, Result } from "effect"
import type { SecureContext } from "node:tls"
import { parseNodeUrl } from "../contract/NodeUrl.ts"
import { builtin, hasBuiltins } from "./Builtins.ts"
import { certificatesIn, decodeFileText } from "./Certificates.ts"
import type { ClientOptions, InternalOptions } from "./ClientOptions.ts"

type Options = ClientOptions & InternalOptions

export interface Trust {
  /** The certificates in PEM. */
  readonly ca: Array<string>
  readonly secureContext: SecureContext
}

/** Several times the size of all public authorities. The file may be a device without an end. */
const maxFileBytes = 4 * 1024 * 1024

const invalid = (message: string) => Result.fail(new InvalidRequest({ message }))

const readBytes = (file: string): Uint8Array => {
  const fs = builtin("node:fs")
  const descriptor = fs.openSync(file, "r")
  try {
    const stats = fs.fstatSync(descriptor)
    const bytes = new Uint8Array(stats.isFile() && stats.size > 0 ? Math.min(stats.size, maxFileBytes) : maxFileBytes)
    let length = 0
    for (let read = -1; read !== 0; length += read) read = fs.readSync(descriptor, bytes.subarray(length))
    return bytes.subarray(0, length)
  } finally {
    fs.closeSync(descriptor)
  }
}

/** A failure completes a sentence that begins with the file's name. */
const readFile = (file: string): Result.Result<Uint8Array, string> =>
  hasBuiltins
    ? Result.try({ try: () => readBytes(file), catch: (cause) => `cannot be read: ${(cause as Error).message}` })
    : Result.fail("cannot be read: this runtime has no files")

/** Undefined if the file is gone, or is a pipe: opening one again would block. */
export const readFileAgain = (file: string): Uint8Array | undefined =>
  Result.getOrUndefined(Result.try(() => builtin("node:fs").statSync(file).isFile() ? readBytes(file) : undefined))

const parseToken = (token: string | Redacted.Redacted): string | undefined => {
  const text = (Redacted.isRedacted(token) ? Redacted.value(token) : token).trim()
  return /^[!-~]{1,4096}$/.test(text) ? text : undefined
}

const tokenRule = "one word of ASCII characters, such as dkv_…"

const loadToken = ({ token, tokenFile }: Options): Result.Result<string | undefined, InvalidRequest> => {
  if (token !== undefined && tokenFile !== undefined) return invalid("set only one of token and tokenFile")
  if (tokenFile === undefined) {
    if (token === undefined) return Result.succeed(undefined)
    const text = parseToken(token)
    return text === undefined ? invalid(`a token must be ${tokenRule}`) : Result.succeed(text)
  }
  return readFile(tokenFile).pipe(
    Result.flatMap((bytes) =>
      Result.fromNullishOr(parseToken(decodeFileText(bytes)), () => `must contain only a token: ${tokenRule}`)
    ),
    Result.orElse((flaw) => invalid(`the token file ${tokenFile} ${flaw}`))
  )
}

const parseTrust = (content: Uint8Array): Result.Result<Trust, string> =>
  Result.map(certificatesIn(content), (certificates) => {
    const ca = certificates.map(String)
    // Any certificate of the file may end a chain, as in curl: an intermediate authority too.
    return { ca, secureContext: builtin("node:tls").createSecureContext({ ca, allowPartialTrustChain: true }) }
  })

export class Credentials {
  /** Rises with each change. */
  generation = 0
  trust: Trust | undefined
  /** The new URL of the only endpoint, after its node has moved. */
  movedTo: string | undefined
  readonly #options: Options
  #token: string | undefined
  #tokenEndpoints: ReadonlyArray<string> | undefined
  #caContent: Uint8Array = new Uint8Array()

  private constructor(options: Options, token: string | undefined) {
    this.#options = options
    this.#token = token
    this.#tokenEndpoints = options.tokenEndpoints
  }

  /** Checks the options, and reads their files. */
  static load(options: Options): Result.Result<Credentials, InvalidRequest> {
    return Result.flatMap(loadToken(options), (token) => {
      const { ca, caFile } = options
      const credentials = new Credentials(options, token)
      if (ca === undefined && caFile === undefined) return Result.succeed(credentials)
      if (ca !== undefined && caFile !== undefined) return invalid("set only one of ca and caFile")
      if (!hasBuiltins) return invalid("this runtime decides which authorities it trusts: omit ca and caFile")
      const given = typeof ca === "string" ? new TextEncoder().encode(ca) : ca
      return (given === undefined ? readFile(caFile!) : Result.succeed(given)).pipe(
        Result.flatMap((content) => credentials.#trustIn(content)),
        Result.map(() => credentials),
        Result.orElse((flaw) => invalid(`${caFile === undefined ? "ca" : `the CA file ${caFile}`} ${flaw}`))
      )
    })
  }

  /** The token for an endpoint, as the options spell it. */
  tokenFor(endpoint: string): string | undefined {
    return this.#tokenEndpoints?.includes(endpoint) === false ? undefined : this.#token
  }

  /** Reads the files again. One that is missing or invalid is probably being replaced, so its last content stays. */
  reload(): void {
    const before = this.#describe()
    const { trust } = this
    const { caFile, endpoints, renew, tokenFile } = this.#options
    const token = tokenFile === undefined ? undefined : readFileAgain(tokenFile)
    if (token !== undefined) this.#token = parseToken(decodeFileText(token)) ?? this.#token
    const renewed = renew?.()
    if (renewed?.token !== undefined) this.#token = parseToken(renewed.token) ?? this.#token
    this.#tokenEndpoints = renewed?.tokenEndpoints ?? this.#tokenEndpoints
    const url = parseNodeUrl(renewed?.url ?? "")
    if (url?.startsWith("http") === true && url !== (this.movedTo ?? parseNodeUrl(endpoints[0]!))) this.movedTo = url
    const ca = caFile === undefined ? undefined : readFileAgain(caFile)
    if (ca !== undefined && Buffer.compare(ca, this.#caContent) !== 0) this.#trustIn(ca)
    if (trust !== this.trust || before !== this.#describe()) this.generation++
  }

  #describe(): string {
    return JSON.stringify([this.#token, this.#tokenEndpoints, this.movedTo])
  }

  #trustIn(content: Uint8Array): Result.Result<void, string> {
    this.#caContent = content
    return Result.map(parseTrust(content), (trust) => void (this.trust = trust))
  }
}
