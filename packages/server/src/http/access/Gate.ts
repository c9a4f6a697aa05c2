/** Finds out who sends a request: by its token, else by its connection. */
import { type Access, accessOf, InvalidRequest, isLoopback, Unauthorized } from "@distkv/core"
import { Effect, Latch, Redacted, type Scope } from "effect"
import type { IncomingMessage } from "node:http"
import type { Duplex } from "node:stream"
import { isDeepStrictEqual } from "node:util"
import { type ConnectionRights, rightsOfConnection } from "../listener/ConnectionRights.ts"
import { Caller, localCaller } from "../serving/Caller.ts"
import type { Serving } from "../serving/Serving.ts"
import { type ServingFor, servingsOf } from "./OwnServing.ts"
import { hashOf, isSameSecret, operatorStart, secretIn } from "./Secrets.ts"

export interface AccessOptions {
  /** On a loopback address, serve requests without a token as `admin` even if the cluster has tokens. */
  readonly trustLoopback?: boolean | undefined
  /** The most requests per second of each token or SSH key on this node. Default: no limit. */
  readonly rateLimit?: number | undefined
}

export interface GateOptions extends AccessOptions {
  /** A proxy terminates TLS, so requests from loopback may come from anywhere. */
  readonly insecure?: boolean | undefined
  /** A secret that begins with `dkv_` and has the role `admin` on this server alone. */
  readonly operatorToken?: Redacted.Redacted | undefined
}

/** The server as the caller sees it, or why there is no such caller. */
export type Identified = Serving | Unauthorized

const noToken = new Unauthorized({
  message: "this node needs a token: send the header Authorization: Bearer dkv_…, or give distkv --token-file, " +
    "DISTKV_TOKEN or the node's --data-dir"
})
const unknownToken = new Unauthorized({ message: "the token is not known to this cluster; it may have been revoked" })
const otherOperator = new Unauthorized({
  message: "this operator token is from another node or an earlier start: use operator.token of this node"
})

/** How often idle streams are checked for expired tokens. */
const sweepMs = 500

export class Gate {
  /** Undefined if the service does not belong to a node. It then has no tokens. */
  readonly known: Access["known"] | undefined
  readonly #options: GateOptions
  readonly #isLoopback: boolean
  readonly #servingFor: ServingFor
  /** By the hash of the secret. */
  readonly #tokens = new Map<string, Serving>()
  readonly #keys = new Map<string, Serving>()
  /** The last valid token of each connection, so that it is not hashed for each request. */
  readonly #last = new WeakMap<Duplex, { readonly header: string; readonly own: Serving }>()
  readonly #operatorHash: string | undefined
  /** Opens when the first token with an end date is used. */
  readonly #hasExpiring = Latch.makeUnsafe(false)
  #local: Serving | undefined

  constructor(serving: Serving, host: string, options: GateOptions) {
    this.known = accessOf(serving.kv)?.known
    this.#options = options
    this.#isLoopback = isLoopback(host) && options.insecure !== true
    this.#servingFor = servingsOf(serving)
    this.#operatorHash = options.operatorToken && hashOf(Redacted.value(options.operatorToken))
  }

  /** Ends callers whose tokens are revoked or expire, until the scope closes. */
  readonly follow = Effect.gen({ self: this }, function*() {
    const { known } = this
    if (known === undefined) return
    yield* Effect.acquireRelease(Effect.sync(() => known.onChange(() => this.#sweep())), (stop) => Effect.sync(stop))
    yield* Effect.forkScoped(known.catchUpOnce)
    const sweepLater = Effect.delay(Effect.sync(() => this.#sweep()), sweepMs)
    yield* Effect.forkScoped(Effect.andThen(this.#hasExpiring.await, Effect.forever(sweepLater)))
  })

  identify({ headers: { authorization: header }, socket }: IncomingMessage): Identified {
    if (header === undefined) return this.#byConnection(socket)
    const last = this.#last.get(socket)
    if (last !== undefined && isSameSecret(header, last.header)) return last.own.caller.ended() ?? last.own
    const secret = secretIn(header)
    if (secret === undefined) return this.#byConnection(socket)
    const own = this.#byHash(hashOf(secret))
    if (!(own instanceof Unauthorized)) {
      this.#last.set(socket, { header, own })
      return own.caller.ended() ?? own
    }
    if (!secret.startsWith(operatorStart)) return own
    // With DISTKV_DATA_DIR set, commands send that node's token to any node, also to those that need none.
    const other = this.#byConnection(socket)
    return other instanceof Unauthorized ? otherOperator : other
  }

  /** True if the result of `identify` rests on tokens that may be outdated. */
  isInDoubt(own: Identified): boolean {
    if (this.known === undefined || this.known.isCurrent) return false
    if (own instanceof Unauthorized) return own === unknownToken
    return own.caller.via === "token" || (own.caller.via === "loopback" && this.#options.trustLoopback !== true)
  }

  #byHash(hash: string): Identified {
    const cached = this.#tokens.get(hash)
    if (cached !== undefined) return cached
    if (hash === this.#operatorHash) {
      return this.#keep(this.#tokens, hash, new Caller({ name: "operator", role: "admin", prefixes: [] }, "operator"))
    }
    const token = this.known?.find(hash)
    if (token === undefined) return unknownToken
    const { expiresAt, name, prefixes, role } = token
    if (expiresAt !== null) this.#hasExpiring.openUnsafe()
    const caller = new Caller({ name, role, prefixes }, "token", expiresAt, this.#options.rateLimit)
    return this.#keep(this.#tokens, hash, caller)
  }

  #byConnection(socket: Duplex): Identified {
    const rights = rightsOfConnection(socket)
    if (rights !== undefined) return this.#byKey(rights)
    if (!this.#isOpen) return noToken
    if (this.#local !== undefined) return this.#local
    const own = this.#servingFor(localCaller(), "")
    if (!(own instanceof Unauthorized)) this.#local = own
    return own
  }

  #byKey(rights: ConnectionRights): Identified {
    const cached = this.#keys.get(rights.id)
    return cached !== undefined && isDeepStrictEqual(cached.caller.rights, rights)
      ? cached
      : this.#keep(this.#keys, rights.id, new Caller(rights, "ssh", null, this.#options.rateLimit))
  }

  #keep(all: Map<string, Serving>, id: string, caller: Caller): Identified {
    const own = this.#servingFor(caller, id)
    if (!(own instanceof Unauthorized)) all.set(id, own)
    return own
  }

  get #isOpen(): boolean {
    return this.#isLoopback && (this.#options.trustLoopback === true || this.known?.isEmpty !== false)
  }

  #sweep(): void {
    for (const [hash, { caller }] of this.#tokens) {
      if (caller.via === "token" && this.known?.find(hash) === undefined) {
        caller.end(`the token ${caller.rights.name} was revoked`)
      }
      if (caller.ended() !== null) this.#tokens.delete(hash)
    }
    if (this.#isOpen) return
    this.#local?.caller.end(noToken.message)
    this.#local = undefined
  }
}

/** The gate of a server that listens on `host`. */
export const openGate = Effect.fnUntraced(function*(
  serving: Serving,
  host: string,
  options: GateOptions
): Effect.fn.Return<Gate, InvalidRequest, Scope.Scope> {
  const { rateLimit = 1 } = options
  if (!Number.isSafeInteger(rateLimit) || rateLimit < 1) {
    return yield* new InvalidRequest({ message: `rateLimit must be a whole number of at least 1, not ${rateLimit}` })
  }
  const gate = new Gate(serving, host, options)
  yield* gate.follow
  return gate
})
