/**
 * The Redis of a command: a node in this process, or the one that another process runs in the directory. If that
 * process ends first, this one takes the node over, with the same options, port and password.
 */
import { Effect, Exit, Fiber, Predicate, References, Result, Scope } from "effect"
import { resolve } from "node:path"
import { forgetDeadOwner, nameHolder, prepareDirectory, takeTurn, visitNode } from "../../local/Attaching.ts"
import { decodeTerms, findContradiction } from "../../local/Terms.ts"
import type { Visit } from "../../local/Visit.ts"
import { isUnmarkedStore, markDirectory } from "../../options/DotEnvMark.ts"
import type { RunFlags } from "../commands/RunCommand.ts"
import { type CommandFailed, failed, misused } from "../ExitStatus.ts"
import type { LoggedNode } from "../node/Logging.ts"
import { clearReadyFile } from "../node/ReadyFile.ts"
import { awaitRedis } from "./awaitRedis.ts"
import { describeStore, foundsUnasked, type NodeTerms } from "./NodeTerms.ts"
import { type Failure, type OwnNode, startNode } from "./OwnNode.ts"

export interface Store {
  /** With the node's own password. */
  readonly redisUrl: string
  /** Fails once Redis is gone for good. */
  readonly failed: Effect.Effect<never, CommandFailed>
  readonly expectClose: Effect.Effect<void>
}

type Found = { readonly visit: Visit } | { readonly node: OwnNode }

const pollMs = 50
/** The two locks of a process that is killed do not end at the same instant. */
const heldMs = 500
/** A node replaces a socket that was removed within two seconds. */
const unreachableMs = 6000
/** A wait for another process is logged after this time. */
const quietMs = 10_000

const aloneWithSecret = "there is a secret but no peers, so a new directory becomes a cluster of one. If several " +
  "replicas start like this, each has its own data. Set DISTKV_PEERS, or add --bootstrap if this node is meant to be alone"

const asFailure = ({ _tag, message }: Failure): CommandFailed =>
  failed(
    _tag === "AlreadyOpened"
      ? `${message}. It does not share the directory, so stop it, or give run another --data-dir`
      : message
  )

/** Nobody should have to guess which store a service uses, so no level of the log hides this. */
const announce = (line: string): Effect.Effect<void> =>
  Effect.provideService(Effect.logInfo(line), References.MinimumLogLevel, "Info")

/** One look at the directory. A string is the reason why its node cannot be reached. */
const look = Effect.fnUntraced(function*(
  directory: string,
  start: Effect.Effect<OwnNode, Failure, Scope.Scope>
): Effect.fn.Return<Found | string | null, Failure, Scope.Scope> {
  const visit = yield* visitNode(directory)
  if (visit !== null && typeof visit !== "string") return { visit }
  if (!(yield* takeTurn(directory))) return visit
  if (visit !== null) yield* forgetDeadOwner(directory)
  return { node: yield* start }
})

/** Waits as long as another process starts or closes the node. The visit or the node ends with the scope. */
const findNode = Effect.fnUntraced(function*(
  directory: string,
  start: Effect.Effect<OwnNode, Failure, Scope.Scope>
): Effect.fn.Return<Found, CommandFailed, Scope.Scope> {
  const holder = () => nameHolder(directory) ?? "another process"
  let [warnAt, refuseAt, giveUpAt] = [performance.now() + quietMs, Infinity, Infinity]
  while (true) {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const result = yield* Effect.result(Scope.provide(look(directory, start), scope))
    const seen = Result.getOrNull(result)
    if (seen !== null && typeof seen !== "string") return seen
    yield* Effect.uninterruptible(Scope.close(scope, Exit.void))
    const now = performance.now()
    if (Result.isFailure(result)) {
      if (result.failure._tag !== "AlreadyOpened" || now >= refuseAt) return yield* asFailure(result.failure)
      refuseAt = Math.min(refuseAt, now + heldMs)
    }
    giveUpAt = seen === null ? Infinity : Math.min(giveUpAt, now + unreachableMs)
    if (now >= giveUpAt) return yield* failed(`${directory} is in use by ${holder()}, which cannot be reached: ${seen}`)
    if (now >= warnAt) {
      warnAt = Infinity
      yield* Effect.logWarning(`waiting for the store: ${holder()} holds ${directory}, and does not answer yet`)
    }
    yield* Effect.sleep(Result.isFailure(result) ? heldMs / 2 : pollMs)
  }
})

/** The options of the running node. Those that this process leaves out are accepted, as is Redis' address. */
const acceptVisit = (given: NodeTerms, visit: Visit, directory: string): Effect.Effect<NodeTerms, CommandFailed> => {
  const running: NodeTerms = decodeTerms(visit.terms)
  const whose = `the node in ${directory}, which ${nameHolder(directory) ?? "another process"}`
  if (visit.redisUrl === undefined) return Effect.fail(failed(`${whose} runs, does not serve Redis' protocol`))
  const [theirs, ours] = [running.redis, given.redis].map((redis) => Predicate.isObject(redis) ? redis : {})
  const found = findContradiction({ ...given, redis: { ...theirs, ...ours } }, running)
  return found === undefined ? Effect.succeed(running) : Effect.fail(
    misused(`the options contradict those of ${whose} ${found}: give the same options, or another --data-dir`)
  )
}

/** Returns when Redis answers. A node of this process closes with the scope. */
export const openStore = Effect.fnUntraced(function*(
  flags: RunFlags,
  given: NodeTerms,
  logged: LoggedNode
): Effect.fn.Return<Store, CommandFailed, Scope.Scope> {
  const directory = resolve(flags.dataDir)
  // The fiber below must end before the node that it has started closes.
  const nodes = yield* Scope.fork(yield* Effect.scope)
  let own: OwnNode | undefined
  const find = (terms: NodeTerms, redisPort?: number) =>
    Scope.provide(
      findNode(
        directory,
        Effect.gen(function*() {
          if (flags.readyFile !== undefined) yield* clearReadyFile(flags.readyFile, directory)
          // With the mark, `distkv/register` reads `.env` for this store too.
          if (!isUnmarkedStore(directory)) yield* markDirectory(directory)
          own = yield* startNode(flags, directory, terms, redisPort)
          const { members, nodeId } = yield* own.kv.status
          logged.id = nodeId
          const takeover = redisPort === undefined ? "" : "this process has taken over: "
          yield* announce(takeover + describeStore(terms, flags.dataDir, members.length))
          if (foundsUnasked(terms) && members.length <= 1) yield* Effect.logWarning(aloneWithSecret)
          return own
        })
      ),
      nodes
    )
  yield* Effect.mapError(prepareDirectory(directory), asFailure)
  const first = yield* find(given)
  const redisUrl = "node" in first ? first.node.redisUrl : first.visit.redisUrl!
  const follow = (found: Found): Effect.Effect<never, CommandFailed> =>
    "node" in found ? Effect.mapError(found.node.failed, asFailure) : Effect.gen(function*() {
      const terms = yield* acceptVisit(given, found.visit, directory)
      if (found.visit.redisUrl !== redisUrl) return yield* failed(`the new node in ${directory} has another URL`)
      yield* announce(`${describeStore(terms, flags.dataDir)}, run by ${nameHolder(directory) ?? "another process"}`)
      yield* found.visit.ended
      return yield* follow(yield* find(terms, Number(new URL(redisUrl).port)))
    })
  const following = Fiber.join(yield* Effect.forkScoped(follow(first), { startImmediately: true }))
  const ready = "node" in first ? Effect.mapError(first.node.ready, asFailure) : Effect.void
  yield* Effect.raceFirst(following, Effect.andThen(ready, awaitRedis(redisUrl)))
  return { redisUrl, failed: following, expectClose: Effect.suspend(() => own?.expectClose ?? Effect.void) }
})
