/** Finds the node of a shared directory, or starts it if no other user is about to. `open` and `run` both do this. */
import type { StorageFailed } from "@distkv/core"
import { monotonicNow } from "@distkv/core/internal/contract"
import { Effect, Exit, Predicate, Result, Scope } from "effect"
import { forgetDeadOwner, nameHolder, takeTurn, visitNode } from "./Attaching.ts"
import type { NodeTerms } from "./Terms.ts"
import type { Visit } from "./Visit.ts"

export type Found<Node> = { readonly visit: Visit } | { readonly started: Node }

/** The fields of `AlreadyOpened`, with a message that says why the directory cannot be shared. */
export interface InUse {
  readonly _tag: "AlreadyOpened"
  readonly directory: string
  readonly holder?: string
  readonly applied: "no"
  readonly message: string
}

const pollMs = 25
/** The two locks of a process that is killed do not end at the same instant. */
const heldMs = 500
/** A node replaces a socket that was removed within two seconds. */
const unreachableMs = 6000
/** A wait for another process is logged after this time. */
const quietMs = 10_000

const inUse = (directory: string, rest: string): Effect.Effect<never, InUse> => {
  const holder = nameHolder(directory)
  const message = `${directory} is in use by ${holder ?? "another process"}${rest}`
  return Effect.fail({
    _tag: "AlreadyOpened",
    directory,
    applied: "no",
    message,
    ...(holder !== undefined && { holder })
  })
}

const describeUnreachable = (reason: string): string =>
  `, which cannot be reached (${reason}): users in different containers need one TMPDIR on a common volume`

export const describeWait = (directory: string): string =>
  `${nameHolder(directory) ?? "another user"} holds ${directory}, and does not answer yet`

/** One look at the directory. A string is the reason why its node cannot be reached. */
const look = Effect.fnUntraced(function*(
  directory: string
): Effect.fn.Return<
  { readonly visit: Visit } | { readonly mayStart: true } | string | null,
  StorageFailed,
  Scope.Scope
> {
  const visit = yield* visitNode(directory)
  if (visit !== null && typeof visit !== "string") return { visit }
  if (!(yield* takeTurn(directory))) return visit
  if (visit !== null) yield* forgetDeadOwner(directory)
  return { mayStart: true }
})

/**
 * Waits as long as another user starts, closes or hangs. The visit or the node ends with the scope. `unshared`
 * continues "… is in use by another process" for a holder that does not share.
 */
export const findNode = Effect.fnUntraced(function*<Node, E extends { readonly _tag: string }>(
  directory: string,
  start: Effect.Effect<Node, E, Scope.Scope>,
  unshared: string
): Effect.fn.Return<Found<Node>, E | StorageFailed | InUse, Scope.Scope> {
  const warning = yield* Effect.forkChild(
    Effect.delay(Effect.suspend(() => Effect.logWarning(`waiting for the store: ${describeWait(directory)}`)), quietMs)
  )
  const attempt = Effect.gen(function*() {
    const seen = yield* look(directory)
    if (seen === null || typeof seen === "string") return seen
    warning.interruptUnsafe()
    return "visit" in seen ? seen : { started: yield* start }
  })
  let [heldSince, unreachableSince] = [Infinity, Infinity]
  while (true) {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const result = yield* Effect.result(Scope.provide(attempt, scope))
    const seen = Result.getOrNull(result)
    if (seen !== null && typeof seen !== "string") return seen
    yield* Effect.uninterruptible(Scope.close(scope, Exit.void))
    const now = yield* monotonicNow
    if (Result.isFailure(result)) {
      if (result.failure._tag !== "AlreadyOpened") return yield* Effect.fail(result.failure)
      if (now - heldSince >= heldMs) return yield* inUse(directory, unshared)
      heldSince = Math.min(heldSince, now)
    }
    unreachableSince = seen === null ? Infinity : Math.min(unreachableSince, now)
    if (seen !== null && now - unreachableSince >= unreachableMs) {
      return yield* inUse(directory, describeUnreachable(seen))
    }
    yield* Effect.sleep(Result.isFailure(result) ? heldMs / 2 : pollMs)
  }
})

/** The terms for a takeover. Where the system has chosen a port, the new node keeps it, so that URLs stay true. */
export const keepPorts = <Terms extends NodeTerms>(terms: Terms, httpPort?: number, redisUrl?: string): Terms => {
  const { http, redis } = terms
  return {
    ...terms,
    ...(httpPort !== undefined && typeof http === "object" && http.port === 0 && { http: { ...http, port: httpPort } }),
    ...(redisUrl !== undefined && Predicate.isObject(redis) && redis.port === 0 &&
      { redis: { ...redis, port: Number(new URL(redisUrl).port) } })
  }
}
