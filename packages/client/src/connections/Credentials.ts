/** The token, certificate and trusted authorities of a client. Those that come from files can be read again. */
import { InvalidRequest } from "@distkv/core/internal/contract"
import { decodeFile } from "@distkv/files/text"
import { Redacted, Result } from "effect"
import type { SecureContext } from "node:tls"
import { parseNodeUrl } from "../contract/NodeUrl.ts"
import { builtin, hasBuiltins } from "./Builtins.ts"
import { certificatesIn, type KeyPair, parseKeyPair } from "./Certificates.ts"
import type { ClientOptions, InternalOptions } from "./ClientOptions.ts"

type Options = ClientOptions & InternalOptions

export interface Trust extends Partial<KeyPair["pem"]> {
  /** The certificates in PEM. */
  readonly ca?: Array<string>
  readonly secureContext: SecureContext
}

/** Several times the size of all public authorities. The file may be a device without an end. */
const maxFileBytes = 4 * 1024 * 1024

const nothing = new Uint8Array()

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
  const given: unknown = Redacted.isRedacted(token) ? Redacted.value(token) : token
  const text = typeof given === "string" ? given.trim() : ""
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
      Result.fromNullishOr(parseToken(decodeFile(bytes)), () => `must contain only a token: ${tokenRule}`)
    ),
    Result.orElse((flaw) => invalid(`the token file ${tokenFile} ${flaw}`))
  )
}

const toBytes = (given: string | Uint8Array): Uint8Array =>
  typeof given === "string" ? new TextEncoder().encode(given) : given

const parseAuthorities = (content: Uint8Array): Result.Result<Array<string>, string> =>
  Result.map(certificatesIn(content), (certificates) => certificates.map(String))

const loadAuthorities = ({ ca, caFile }: Options): Result.Result<Array<string> | undefined, InvalidRequest> => {
  if (ca === undefined && caFile === undefined) return Result.succeed(undefined)
  if (ca !== undefined && caFile !== undefined) return invalid("set only one of ca and caFile")
  if (!hasBuiltins) return invalid("this runtime decides which authorities it trusts: omit ca and caFile")
  return (ca === undefined ? readFile(caFile!) : Result.succeed(toBytes(ca))).pipe(
    Result.flatMap(parseAuthorities),
    Result.orElse((flaw) => invalid(`${caFile === undefined ? "ca" : `the CA file ${caFile}`} ${flaw}`))
  )
}

const loadPair = (options: Options): Result.Result<KeyPair["pem"] | undefined, InvalidRequest> => {
  const { cert, certFile, key, keyFile } = options
  if ((cert ?? certFile ?? key ?? keyFile) === undefined) return Result.succeed(undefined)
  if ((cert === undefined) === (certFile === undefined) || (key === undefined) === (keyFile === undefined)) {
    return invalid("a client certificate needs one of cert and certFile, and one of key and keyFile")
  }
  if (!hasBuiltins) return invalid("this runtime cannot send a client certificate: use a token")
  const read = (what: string, given: typeof cert, file: string | undefined) =>
    given === undefined
      ? Result.mapError(readFile(file!), (flaw) => `the TLS ${what} ${file} ${flaw}`)
      : Result.succeed(toBytes(given))
  return Result.all([read("certificate", cert, certFile), read("key", key, keyFile)]).pipe(
    Result.flatMap((contents) => parseKeyPair([certFile ?? "of the client", keyFile ?? "of the client"], contents)),
    Result.map(({ pem }) => pem),
    Result.orElse(invalid)
  )
}

const makeTrust = (ca: Array<string> | undefined, pair: KeyPair["pem"] | undefined): Result.Result<Trust, string> =>
  Result.try({
    try: () => {
      const given = { ...(ca !== undefined && { ca }), ...pair }
      // Any certificate of the file may end a chain, as in curl: an intermediate authority too.
      const options = { ...given, ...(ca !== undefined && { allowPartialTrustChain: true }) }
      return { ...given, secureContext: builtin("node:tls").createSecureContext(options) }
    },
    catch: (cause) => `the TLS certificates cannot be used: ${(cause as Error).message}`
  })

/** Callers without types may pass anything. */
const checkTypes = (
  { ca, caFile, cert, certFile, key, keyFile, token, tokenFile }: Options
): Result.Result<void, InvalidRequest> => {
  const pair = (cert ?? certFile ?? key ?? keyFile) === undefined ? {} : { cert, certFile, key, keyFile }
  for (const [name, value] of Object.entries<unknown>({ token, tokenFile, ca, caFile, ...pair })) {
    if (value === null) return invalid(`${name} must not be null: leave it out, or pass undefined`)
    const isPem = name === "ca" || name === "cert" || name === "key"
    if (isPem && value !== undefined && typeof value !== "string" && !ArrayBuffer.isView(value)) {
      return invalid(`${name} must be PEM, as a string or as bytes`)
    }
  }
  return Result.void
}

/** The process may change its working directory before the file is read again. */
const anchor = (file: string | undefined): string | undefined =>
  typeof file === "string" && hasBuiltins ? builtin("node:path").resolve(file) : file

export class Credentials {
  /** Rises with each change. */
  generation = 0
  trust: Trust | undefined
  /** The new URL of the only endpoint, after its node has moved. */
  movedTo: string | undefined
  readonly #options: Options
  #token: string | undefined
  #tokenEndpoints: ReadonlyArray<string> | undefined
  #ca: Array<string> | undefined
  #pair: KeyPair["pem"] | undefined
  /** The TLS files at the last reload. */
  #contents: ReadonlyArray<Uint8Array | undefined> = [nothing, nothing, nothing]

  private constructor(options: Options, token: string | undefined) {
    this.#options = {
      ...options,
      tokenFile: anchor(options.tokenFile),
      caFile: anchor(options.caFile),
      certFile: anchor(options.certFile),
      keyFile: anchor(options.keyFile)
    }
    this.#token = token
    this.#tokenEndpoints = options.tokenEndpoints
  }

  /** Checks the options, and reads their files. */
  static load(options: Options): Result.Result<Credentials, InvalidRequest> {
    return Result.gen(function*() {
      yield* checkTypes(options)
      const credentials = new Credentials(options, yield* loadToken(options))
      yield* Result.orElse(credentials.#useTls(yield* loadAuthorities(options), yield* loadPair(options)), invalid)
      return credentials
    })
  }

  /** The token for an endpoint, as the options spell it. */
  tokenFor(endpoint: string): string | undefined {
    return this.#tokenEndpoints?.includes(endpoint) === false ? undefined : this.#token
  }

  /** Reads the files again. One that is missing or invalid is probably being replaced, so its last content stays. */
  reload({ keepsToken = false } = {}): void {
    const before = this.#describe()
    const { endpoints, renew, tokenFile } = this.#options
    const token = tokenFile === undefined || keepsToken ? undefined : readFileAgain(tokenFile)
    if (token !== undefined) this.#token = parseToken(decodeFile(token)) ?? this.#token
    const renewed = renew?.()
    if (renewed?.token !== undefined) this.#token = parseToken(renewed.token) ?? this.#token
    this.#tokenEndpoints = renewed?.tokenEndpoints ?? this.#tokenEndpoints
    const url = parseNodeUrl(renewed?.url ?? "")
    if (url?.startsWith("http") === true && url !== (this.movedTo ?? parseNodeUrl(endpoints[0]!))) this.movedTo = url
    const { trust } = this
    this.#reloadTls()
    if (trust !== this.trust || before !== this.#describe()) this.generation++
  }

  #describe(): string {
    return JSON.stringify([this.#token, this.#tokenEndpoints, this.movedTo])
  }

  #reloadTls(): void {
    const { caFile, certFile, keyFile } = this.#options
    const contents = [caFile, certFile, keyFile].map((file) => file === undefined ? nothing : readFileAgain(file))
    const before = this.#contents
    this.#contents = contents
    // Parsing all public authorities takes long.
    if (contents.every((one, i) => one === before[i] || (one && before[i] && Buffer.compare(one, before[i]) === 0))) {
      return
    }
    const [ca, cert, key] = contents
    this.#useTls(
      (caFile !== undefined && ca !== undefined ? Result.getOrUndefined(parseAuthorities(ca)) : undefined) ?? this.#ca,
      (cert !== undefined && key !== undefined ? Result.getOrUndefined(loadPair(this.#options)) : undefined) ??
        this.#pair
    )
  }

  #useTls(ca: Array<string> | undefined, pair: KeyPair["pem"] | undefined): Result.Result<void, string> {
    if (ca?.join() === this.#ca?.join() && pair?.cert === this.#pair?.cert) return Result.void
    return Result.map(makeTrust(ca, pair), (trust) => {
      this.#ca = ca
      this.#pair = pair
      this.trust = trust
    })
  }
}
