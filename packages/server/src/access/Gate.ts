/**
 * Turns credentials into a caller, with its `Backend` and its share of the node. It knows no protocol. A server
 *
 * 1. calls `identify`, and opens a `Ticket` on the caller's account, or else on `anonymous`;
 * 2. if `isInDoubt`, waits for `catchUp` and begins again;
 * 3. asks the caller for a `refusal`, takes from the ticket what the request holds, and calls the caller's backend;
 * 4. closes the ticket when the client has the answer.
 */
import { InvalidRequest, type ReadError, Unauthorized } from "@distkv/core"
import { type Access, type Backend, isLoopback, type Need } from "@distkv/core/internal"
import { Effect, Latch, Redacted, type Scope } from "effect"
import { isDeepStrictEqual } from "node:util"
import { Account } from "./admission/Account.ts"
import { makePools, type MemoryLimits, type Pools } from "./admission/Limits.ts"
import { Caller, type Credential } from "./Caller.ts"
import { type ClientCertificate, expiredCertificate, findCertificate } from "./ClientCertificate.ts"
import { type ConnectionRights, rightsOfConnection } from "./ConnectionRights.ts"
import { hashSecret, isSameSecret, operatorStart } from "./Secrets.ts"

export interface AccessOptions {
  /** On a loopback address, serve requests without a token as `admin` even beside tokens or `redis.password`. */
  readonly trustLoopback?: boolean | undefined
  /** The most requests per second of each token or SSH key on this node. Default: no limit. */
  readonly rateLimit?: number | undefined
}

export interface GateOptions extends AccessOptions, MemoryLimits {
  /** A proxy terminates TLS, so requests from loopback may come from anywhere. */
  readonly insecure?: boolean | undefined
  /** A secret that begins with `dkv_` and has the role `admin` on this server alone. */
  readonly operatorToken?: Redacted.Redacted | undefined
}

export type Identified = Caller | Unauthorized

const noToken = new Unauthorized({
  message: "this node needs a token: send the header Authorization: Bearer dkv_…, or give distkv --token-file, " +
    "DISTKV_TOKEN or the node's --data-dir (token or tokenFile in code)"
})
const closedLoopback = new Unauthorized({
  message: `${noToken.message}. A token or redis.password closes loopback, unless the node has trustLoopback`
})
const closedWithoutNode = new Unauthorized({
  message:
    "this server has no node of its own, so it cannot check tokens: call the node itself, or set trustLoopback " +
    "to give any program on this machine the rights of the server's DistKv"
})
const unknownToken = new Unauthorized({ message: "the token is not known to this cluster; it may have been revoked" })
const otherOperator = new Unauthorized({
  message: "this operator token is from another node or an earlier start: use operator.token of this node"
})
const noNode = new Unauthorized({ message: "this server has no node of its own, so it only accepts the role admin" })

const operator: Credential = { rights: { name: "operator", role: "admin", prefixes: [] }, via: "operator" }
/** Any program on this machine, while it needs no token. */
const local: Credential = { rights: { name: "loopback", role: "admin", prefixes: [] }, via: "loopback" }

/** How often idle requests are checked for expired tokens. */
const sweepMs = 500

export class Gate {
  readonly pools: Pools
  /** The account of all requests without a valid credential. */
  readonly anonymous: Account
  readonly #backend: Backend
  /** Undefined if the service does not belong to a node. It then has no tokens. */
  readonly #known: Access["known"] | undefined
  readonly #options: GateOptions
  readonly #isLoopback: boolean
  /** By the hash of the secret. */
  readonly #tokens = new Map<string, Caller>()
  /** The certificates that select no token, by their owner's id. */
  readonly #certificates = new Map<string, Caller>()
  readonly #keys = new Map<string, Caller>()
  /** The last valid token of each connection, so that it is not hashed for each request. */
  readonly #last = new WeakMap<object, { readonly secret: string; readonly caller: Caller }>()
  /** The refusals that a newer list of tokens could lift. */
  readonly #unknown = new WeakSet<Unauthorized>([unknownToken])
  readonly #operatorHash: string | undefined
  /** Opens when the first token with an end date is used. */
  readonly #hasExpiring = Latch.makeUnsafe(false)
  readonly #hasLockedOut = Latch.makeUnsafe(false)
  #local: Caller | undefined

  constructor(backend: Backend, host: string, options: GateOptions) {
    this.pools = makePools(options)
    this.anonymous = new Account("callers without a token", "anonymous", this.pools)
    this.#backend = backend
    this.#known = backend.access?.known
    this.#options = options
    this.#isLoopback = isLoopback(host) && options.insecure !== true
    this.#operatorHash = options.operatorToken && hashSecret(Redacted.value(options.operatorToken))
  }

  /** Ends callers whose tokens are revoked or expire, until the scope closes. */
  readonly follow = Effect.gen({ self: this }, function*() {
    const known = this.#known
    if (known === undefined) return
    yield* Effect.acquireRelease(Effect.sync(() => known.onChange(() => this.#sweep())), (stop) => Effect.sync(stop))
    yield* Effect.forkScoped(known.catchUpOnce)
    const sweepLater = Effect.delay(Effect.sync(() => this.#sweep()), sweepMs)
    yield* Effect.forkScoped(Effect.andThen(this.#hasExpiring.await, Effect.forever(sweepLater)))
  })

  /** Waits until a first token has ended the access of callers without one. Only one fiber may wait. */
  readonly awaitLockOut = Effect.asVoid(Effect.andThen(this.#hasLockedOut.await, this.#hasLockedOut.close))

  /** Finds the caller by the secret of its token; without one, by its connection. */
  identify(connection: object, secret: string | undefined): Identified {
    if (secret === undefined) return this.#byConnection(connection)
    const last = this.#last.get(connection)
    if (last !== undefined && isSameSecret(secret, last.secret)) return last.caller.ended() ?? last.caller
    const caller = this.#byHash(hashSecret(secret))
    if (caller instanceof Caller) {
      this.#last.set(connection, { secret, caller })
      return caller.ended() ?? caller
    }
    if (!secret.startsWith(operatorStart)) return caller
    // With `--data-dir`, a command sends that node's token to all its endpoints, also to nodes that need none.
    const other = this.#byConnection(connection)
    return other instanceof Caller ? other : otherOperator
  }

  /** False on loopback until the node has had a token or has a password. A server without a node cannot tell. */
  get hasCredentials(): boolean {
    const { access } = this.#backend
    return !this.#isLoopback || access === undefined || access.hasPassword || !access.known.isEmpty
  }

  /** True if the result of `identify` rests on tokens that may be outdated. */
  isInDoubt(caller: Identified): boolean {
    if (this.#known === undefined || this.#known.isCurrent) return false
    if (!(caller instanceof Caller)) return this.#unknown.has(caller)
    const { via } = caller
    return via === "token" || via === "certificate" || (via === "loopback" && this.#options.trustLoopback !== true)
  }

  /** Waits until the node's tokens are recent enough to decide on a call. */
  catchUp(need: Need, timeoutMs: number): Effect.Effect<void, ReadError> {
    return this.#known?.confirm(need, timeoutMs) ?? Effect.void
  }

  #byHash(hash: string): Identified {
    const cached = this.#tokens.get(hash)
    if (cached !== undefined) return cached
    if (hash === this.#operatorHash) return this.#keep(this.#tokens, hash, operator)
    const token = this.#known?.find(hash)
    if (token === undefined) return unknownToken
    const { expiresAt, name, prefixes, role } = token
    if (expiresAt !== null) this.#hasExpiring.openUnsafe()
    const { rateLimit } = this.#options
    return this.#keep(this.#tokens, hash, { rights: { name, role, prefixes }, via: "token", expiresAt, rateLimit })
  }

  #byConnection(connection: object): Identified {
    const rights = rightsOfConnection(connection)
    if (rights !== undefined) return this.#byKey(rights)
    const certificate = findCertificate(connection) ?? this.#noCredential
    const found = certificate instanceof Unauthorized ? certificate : this.#byCertificate(certificate)
    if (found instanceof Caller || !this.#isOpen) return found
    return this.#local ??= this.#makeCaller(local, this.#backend)
  }

  #byCertificate({ expiresAt, name, role, unknown }: ClientCertificate): Identified {
    if (Date.now() > expiresAt) return expiredCertificate
    const token = this.#known?.findByName(name)
    if (token === undefined && role !== undefined) {
      const { rateLimit } = this.#options
      const id = `CN:${hashSecret(name).slice(0, 60)}`
      const rights = { name, role, prefixes: [] }
      return this.#certificates.get(id) ?? this.#keep(this.#certificates, id, { rights, via: "certificate", rateLimit })
    }
    if (token === undefined) {
      this.#unknown.add(unknown)
      return unknown
    }
    const caller = this.#byHash(token.hash)
    return caller instanceof Caller ? caller.ended() ?? caller.certified : caller
  }

  #byKey(rights: ConnectionRights): Identified {
    const cached = this.#keys.get(rights.id)
    return cached !== undefined && isDeepStrictEqual(cached.rights, rights)
      ? cached
      : this.#keep(this.#keys, rights.id, { rights, via: "ssh", rateLimit: this.#options.rateLimit })
  }

  /** `id` names the credential in the leases and sessions that it opens. */
  #keep(all: Map<string, Caller>, id: string, credential: Credential): Identified {
    const backend = this.#backend.restrict(credential.rights, id)
    if (backend === undefined) return noNode
    const caller = this.#makeCaller(credential, backend)
    all.set(id, caller)
    return caller
  }

  #makeCaller(credential: Credential, backend: Backend): Caller {
    const { name, role } = credential.rights
    return new Caller(credential, backend, new Account(name, role === "admin" ? "admin" : "credential", this.pools))
  }

  get #isOpen(): boolean {
    return this.#isLoopback && (this.#options.trustLoopback === true || !this.hasCredentials)
  }

  get #noCredential(): Unauthorized {
    return !this.#isLoopback ? noToken : this.#known === undefined ? closedWithoutNode : closedLoopback
  }

  #sweep(): void {
    for (const [hash, caller] of this.#tokens) {
      if (caller.via !== "token") continue
      // An expired token stays, so that its further requests make no new callers.
      if (this.#known?.find(hash) !== undefined) caller.ended()
      else {
        caller.end(`the token ${caller.rights.name} was revoked`)
        this.#tokens.delete(hash)
      }
    }
    for (const [id, caller] of this.#certificates) {
      if (this.#known?.findByName(caller.rights.name) === undefined) continue
      caller.end(`the certificate now has the rights of the token ${caller.rights.name}: connect again`)
      this.#certificates.delete(id)
    }
    if (this.#isOpen || this.#local === undefined) return
    this.#local.end(closedLoopback.message)
    this.#local = undefined
    this.#hasLockedOut.openUnsafe()
  }
}

/** Opens the gate of a server that listens on `host`. All protocols of a node share it, and so its limits. */
export const openGate = Effect.fnUntraced(function*(
  backend: Backend,
  host: string,
  options: GateOptions
): Effect.fn.Return<Gate, InvalidRequest, Scope.Scope> {
  const { rateLimit = 1 } = options
  if (!Number.isSafeInteger(rateLimit) || rateLimit < 1) {
    return yield* new InvalidRequest({ message: `rateLimit must be a whole number of at least 1, not ${rateLimit}` })
  }
  const gate = new Gate(backend, host, options)
  yield* gate.follow
  return gate
})
