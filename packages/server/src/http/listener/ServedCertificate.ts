/**
 * The certificate that new connections get, which follows its files.
 *
 * The contents are polled, because file watchers miss swapped links and network file systems. New contents are used
 * once two polls agree and the pair is valid. Until then the previous pair stays, so a renewal needs no atomic write.
 */
import { InvalidRequest } from "@distkv/core"
import { describeThrown } from "@distkv/core/internal"
import { fileSystem } from "@distkv/files/internal"
import { Clock, Effect, Result, Semaphore } from "effect"
import type { X509Certificate } from "node:crypto"
import { resolve } from "node:path"
import { dayMs, expiresSoon } from "../../access/Expiry.ts"
import type { TlsFiles } from "../../options/ServerConfig.ts"
import {
  type CertificateInFile,
  type CertificatePair,
  doubtsAbout,
  oneLine,
  pairOf,
  type TlsContents
} from "./CertificatePair.ts"
import { CertifiedClients } from "./CertifiedClients.ts"

const pollMs = 500

const read = (what: string, file: string): Effect.Effect<Buffer, string> =>
  Effect.tryPromise({
    try: () => fileSystem.readFile(file),
    catch: (cause) => `the TLS ${what} ${file} cannot be read: ${describeThrown(cause)}`
  })

const contentsOf = ({ certFile, clientCaFile, keyFile }: TlsFiles): Effect.Effect<TlsContents, string> =>
  Effect.all([
    read("certificate", certFile),
    read("key", keyFile),
    clientCaFile === undefined ? Effect.undefined : read("client CA", clientCaFile)
  ])

/** The process may change its working directory before the files are read again. */
const resolveFiles = ({ certFile, clientCaFile, clientRole, keyFile }: TlsFiles): TlsFiles => ({
  clientRole,
  certFile: resolve(certFile),
  keyFile: resolve(keyFile),
  clientCaFile: clientCaFile === undefined ? undefined : resolve(clientCaFile)
})

const stampOf = (found: Result.Result<TlsContents, string>): string =>
  Result.isFailure(found) ? found.failure : found.success.map((content) => content?.toString("base64")).join(" ")

const findFirstEndMs = (certificates: ReadonlyArray<X509Certificate>): number =>
  certificates.reduce((firstMs, { validToDate }) => Math.min(firstMs, validToDate.getTime()), Infinity)

export class ServedCertificate {
  pair: CertificatePair
  failedReloads = 0
  failedHandshakes = 0
  readonly clients: CertifiedClients
  readonly #files: TlsFiles
  readonly #turn = Semaphore.makeUnsafe(1)
  /** Stamps of the contents in use, of those at the last poll, and of those that were reported as invalid. */
  #used: string
  #seen: string
  #refused: string | null = null
  readonly #remindAtMs = new WeakMap<X509Certificate, number>()

  private constructor(files: TlsFiles, pair: CertificatePair, stamp: string) {
    this.clients = new CertifiedClients(files.clientRole)
    this.#files = files
    this.pair = pair
    this.#used = this.#seen = stamp
  }

  static load(given: TlsFiles): Effect.Effect<ServedCertificate, InvalidRequest> {
    return Effect.gen(function*() {
      const files = resolveFiles(given)
      const contents = yield* contentsOf(files)
      const pair = yield* Effect.fromResult(pairOf(files, contents, yield* Clock.currentTimeMillis))
      return new ServedCertificate(files, pair, stampOf(Result.succeed(contents)))
    }).pipe(Effect.mapError((message) => new InvalidRequest({ message })))
  }

  /** The earliest end of a certificate that connections need. */
  get expiresAtMs(): number {
    return findFirstEndMs(this.pair.all.map(({ certificate }) => certificate))
  }

  /** Follows the files until it is interrupted. `host` is the name under which clients reach the node. */
  follow(host: string): Effect.Effect<never> {
    const close = Effect.sync(() => this.clients.closeOutdated(this.pair.authorities, Date.now()))
    const poll = Effect.all([this.#remind(), Effect.sleep(pollMs), this.#check(host, false), close])
    return Effect.andThen(this.#announce(host), Effect.forever(poll))
  }

  /** Reads the files now, and logs the result even if they are unchanged. */
  reload(host: string): Effect.Effect<void> {
    return this.#check(host, true)
  }

  #check(host: string, isAsked: boolean): Effect.Effect<void> {
    return this.#turn.withPermit(Effect.gen({ self: this }, function*() {
      const found = yield* Effect.result(contentsOf(this.#files))
      const stamp = stampOf(found)
      const isSettled = stamp === this.#seen
      this.#seen = stamp
      if (!isSettled) this.#refused = null
      if (!isAsked && (!isSettled || stamp === this.#used)) return
      // Refused contents are checked again, because a certificate can become valid.
      const nowMs = yield* Clock.currentTimeMillis
      const pair = Result.flatMap(found, (contents) => pairOf(this.#files, contents, nowMs))
      if (Result.isSuccess(pair)) {
        this.pair = pair.success
        this.#used = stamp
        yield* this.#announce(host)
      } else if (isAsked || stamp !== this.#refused) {
        this.#refused = stamp
        this.failedReloads++
        yield* Effect.logError(`${pair.failure}. The previous certificate stays in use`)
      }
    }))
  }

  #announce(host: string): Effect.Effect<void> {
    return Effect.gen({ self: this }, function*() {
      const name = `the TLS certificate ${this.#files.certFile}`
      const end = new Date(findFirstEndMs([this.pair.leaf, ...this.pair.issuers]))
      yield* Effect.logInfo(`serving ${name}, valid until ${end.toISOString()}`)
      for (const doubt of doubtsAbout(this.pair, host, yield* Clock.currentTimeMillis)) {
        yield* Effect.logWarning(`${name} ${doubt}`)
      }
    })
  }

  /** Looks at every certificate, since an unused CA that has expired must not hide the end of another. */
  #remind(): Effect.Effect<void> {
    return Effect.flatMap(
      Clock.currentTimeMillis,
      (nowMs) => Effect.forEach(this.pair.all, (one) => this.#remindOf(one, nowMs), { discard: true })
    )
  }

  /** Warns daily once a certificate expires soon, and when it has expired. */
  #remindOf({ certificate, file }: CertificateInFile, nowMs: number): Effect.Effect<void> {
    const { subject, validFromDate, validToDate } = certificate
    const isDue = expiresSoon(validFromDate.getTime(), validToDate.getTime(), nowMs)
    if (!isDue || nowMs < (this.#remindAtMs.get(certificate) ?? 0)) return Effect.void
    const leftMs = validToDate.getTime() - nowMs
    this.#remindAtMs.set(certificate, nowMs + (leftMs > 0 ? Math.min(leftMs, dayMs) : dayMs))
    const [name, remedy] = certificate === this.pair.leaf
      ? ["the TLS certificate", `renew ${file}`]
      : [`the TLS certificate of the CA ${oneLine(subject)}`, `replace it in ${file}`]
    const rest = `on ${validToDate.toISOString()}: ${remedy}`
    return leftMs > 0 ? Effect.logWarning(`${name} expires ${rest}`) : Effect.logError(`${name} expired ${rest}`)
  }
}
