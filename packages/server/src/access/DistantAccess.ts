/**
 * The `Access` of a node whose state a server cannot read, because it is in another thread or not known yet. Its tokens
 * never count as current, so the gate asks the node before it admits any call.
 */
import { InvalidRequest, NoLeader, type Rights, type ServiceError, Shutdown } from "@distkv/core"
import type { Access, Owner } from "@distkv/core/internal"
import { Effect } from "effect"

type Token = ReturnType<Access["known"]["all"]>[number]

/** A method of the node's `Access`, or of one credential's part of it. */
export type AccessCall =
  & { readonly args: ReadonlyArray<unknown> }
  & (
    | { readonly on: "node"; readonly method: "confirm" | "catchUpOnce" | "finishUpgrade" }
    | { readonly on: "tokens"; readonly method: keyof Access["tokens"] }
    | { readonly on: "owner"; readonly method: "checkWrite" | "openSession" | "noteFailure"; readonly owner: string }
    | {
      readonly on: "leases"
      readonly method: keyof ReturnType<Owner["leasesWithin"]>["leases"] | "keepAllAlive"
      readonly owner: string
      readonly rights: Rights
    }
  )

export type AskNode = (call: AccessCall) => Effect.Effect<unknown, ServiceError>

export type NodeLimits = Pick<Access, "maxValueBytes" | "leastTtlMs" | "hasPassword">

/** The tokens that the node has last sent. */
export class TokenCopy {
  readonly #listeners = new Set<() => void>()
  #byHash = new Map<string, Token>()

  replace(tokens: ReadonlyArray<Token>): void {
    this.#byHash = new Map(tokens.map((token) => [token.hash, token]))
    for (const listener of this.#listeners) listener()
  }

  get isEmpty(): boolean {
    return this.#byHash.size === 0
  }

  readonly all = (): ReadonlyArray<Token> => [...this.#byHash.values()]

  readonly find = (hash: string): Token | undefined => this.#byHash.get(hash)

  readonly onChange = (listener: () => void): () => void => {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }
}

/** The node runs the method of the same name, so the result and the errors have that method's types. */
type Forwarded = (...args: ReadonlyArray<unknown>) => Effect.Effect<never>

const forward = (ask: AskNode, call: (args: ReadonlyArray<unknown>) => AccessCall): Forwarded => (...args) =>
  ask(call(args)) as Effect.Effect<never>

const makeOwner = (ask: AskNode, owner: string): Owner => {
  const call = (method: Extract<AccessCall, { on: "owner" }>["method"]) =>
    forward(ask, (args) => ({ on: "owner", method, owner, args }))
  // Each write asks exactly once, even if it names no session and no lease, so that writes keep their order.
  const checkWrite: Owner["checkWrite"] = (options, leases) => {
    const { idempotencyKey, timeout } = options
    const checked: Effect.Effect<typeof options> = call("checkWrite")({ idempotencyKey, timeout }, leases)
    return Effect.map(checked, ({ timeout }) => timeout === undefined ? options : { ...options, timeout })
  }
  return {
    checkWrite,
    checkSession: ((options) => checkWrite(options, [])) as Owner["checkSession"],
    checkLeases: ((leases, options) => checkWrite(options, leases)) as Owner["checkLeases"],
    hasSession: () => false,
    openSession: call("openSession"),
    owningTxn: () => Effect.fail(new InvalidRequest({ message: "this server cannot grant a lease in a txn" })),
    noteFailure: (error) => {
      if (error._tag !== "OutcomeUnknown") return
      const { _tag, sequence, session } = error
      Effect.runFork(Effect.ignore(call("noteFailure")({ _tag, sequence, session })))
    },
    leasesWithin: (rights) => {
      const on = (method: Extract<AccessCall, { on: "leases" }>["method"]) =>
        forward(ask, (args) => ({ on: "leases", method, owner, rights, args }))
      return {
        leases: {
          grant: on("grant"),
          keepAlive: on("keepAlive"),
          revoke: on("revoke"),
          get: on("get"),
          list: on("list")
        },
        keepAllAlive: on("keepAllAlive")
      }
    }
  }
}

export const makeDistantAccess = (ask: AskNode, copy: TokenCopy, limits: NodeLimits): Access => {
  const onNode = (method: Extract<AccessCall, { on: "node" }>["method"]) =>
    forward(ask, (args) => ({ on: "node", method, args }))
  const onTokens = (method: keyof Access["tokens"]) => forward(ask, (args) => ({ on: "tokens", method, args }))
  return {
    ...limits,
    tokens: { create: onTokens("create"), revoke: onTokens("revoke"), list: onTokens("list") },
    known: {
      get isEmpty() {
        return copy.isEmpty
      },
      isCurrent: false,
      all: copy.all,
      find: copy.find,
      findByName: (name) => copy.all().find((token) => token.name === name),
      onChange: copy.onChange,
      confirm: onNode("confirm"),
      // It fails only without a node, which leaves nothing to catch up with.
      catchUpOnce: Effect.ignore(Effect.suspend(onNode("catchUpOnce")))
    },
    ownership: (owner) => makeOwner(ask, owner),
    ownerName: () => null,
    finishUpgrade: onNode("finishUpgrade")
  }
}

const notKnown = new NoLeader({
  message: "this server cannot check tokens, because its node does not answer or is being replaced"
})

/** For a server that does not know its node. Clients try again after its error, which they would not after a 401. */
export const makeUnknownAccess = (hasStopped: () => boolean): Access => {
  const refuse: AskNode = () => Effect.fail(hasStopped() ? new Shutdown() : notKnown)
  return makeDistantAccess(refuse, new TokenCopy(), { maxValueBytes: Infinity, leastTtlMs: 0, hasPassword: false })
}
