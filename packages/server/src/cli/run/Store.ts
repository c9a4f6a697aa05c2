/**
 * The Redis of a command: a node in this process, or the one that another process runs in the directory. If that
 * process ends first, this one takes the node over, with the same options, port and password.
 */
import { Effect, Fiber, Predicate, References, Scope } from "effect"
import { resolve } from "node:path"
import { nameHolder, prepareDirectory } from "../../local/Attaching.ts"
import { describeContradiction } from "../../local/Contradictions.ts"
import { findNode, type Found } from "../../local/Finding.ts"
import { decodeTerms, type NodeTerms } from "../../local/Terms.ts"
import type { Visit } from "../../local/Visit.ts"
import type { ConfiguredOptions } from "../../options/ConfiguredOptions.ts"
import { isUnmarkedStore, markDirectory } from "../../options/DotEnvMark.ts"
import { describeStore, refuseUnaskedFounding } from "../../starting/SingleNode.ts"
import { type CommandFailed, failed, misused } from "../ExitStatus.ts"
import type { LoggedNode } from "../node/Logging.ts"
import { clearReadyFile } from "../node/ReadyFile.ts"
import { awaitRedis } from "./awaitRedis.ts"
import { type Failure, type OwnNode, startNode } from "./OwnNode.ts"

export interface Store {
  /** With the node's own password. */
  readonly redisUrl: string
  /** Fails once Redis is gone for good. */
  readonly failed: Effect.Effect<never, CommandFailed>
  readonly expectClose: (isCertain: boolean) => Effect.Effect<void>
}

const unshared = ". It does not share the directory, so stop it, or give run another --data-dir"

const asFailure = ({ message }: Failure): CommandFailed => failed(message)

/** Nobody should have to guess which store a service uses, so no level of the log hides this. */
const announce = (line: string): Effect.Effect<void> =>
  Effect.provideService(Effect.logInfo(line), References.MinimumLogLevel, "Info")

/** The options of the running node. Those that this process leaves out are accepted, as is Redis' address. */
const acceptVisit = (given: NodeTerms, visit: Visit, directory: string): Effect.Effect<NodeTerms, CommandFailed> => {
  const running: NodeTerms = decodeTerms(visit.terms)
  const whose = `the node in ${directory}, which ${nameHolder(directory) ?? "another process"}`
  if (visit.redisUrl === undefined) return Effect.fail(failed(`${whose} runs, does not serve Redis' protocol`))
  const [theirs, ours] = [running.redis, given.redis].map((redis) => Predicate.isObject(redis) ? redis : {})
  const found = describeContradiction(directory, { ...given, redis: { ...theirs, ...ours } }, running)
  return found === undefined ? Effect.succeed(running) : Effect.fail(
    misused(`${found}: give the same options, or another --data-dir`)
  )
}

/** Returns when Redis answers. A node of this process closes with the scope. */
export const openStore = Effect.fnUntraced(function*(
  { dataDir, process: flags }: ConfiguredOptions,
  given: NodeTerms,
  logged: LoggedNode
): Effect.fn.Return<Store, CommandFailed, Scope.Scope> {
  const directory = resolve(dataDir)
  // The fiber below must end before the node that it has started closes.
  const nodes = yield* Scope.fork(yield* Effect.scope)
  let own: OwnNode | undefined
  const find = (terms: NodeTerms, earlierUrl?: string) =>
    Scope.provide(
      findNode(
        directory,
        Effect.gen(function*() {
          yield* refuseUnaskedFounding(terms, directory)
          if (flags.readyFile !== undefined) yield* clearReadyFile(flags.readyFile, directory)
          // With the mark, `distkv/register` reads `.env` for this store too.
          if (!isUnmarkedStore(directory)) yield* markDirectory(directory)
          own = yield* startNode(flags, directory, terms, earlierUrl)
          const { members, nodeId } = yield* own.kv.status
          logged.id = nodeId
          const takeover = earlierUrl === undefined ? "" : "this process has taken over: "
          yield* announce(takeover + describeStore(terms, dataDir, members.length))
          return own
        }),
        unshared
      ),
      nodes
    ).pipe(Effect.mapError(asFailure))
  yield* Effect.mapError(prepareDirectory(directory), asFailure)
  const first = yield* find(given)
  const redisUrl = "started" in first ? first.started.redisUrl : first.visit.redisUrl!
  const follow = (found: Found<OwnNode>): Effect.Effect<never, CommandFailed> =>
    "started" in found ? Effect.mapError(found.started.failed, asFailure) : Effect.gen(function*() {
      const terms = yield* acceptVisit(given, found.visit, directory)
      if (found.visit.redisUrl !== redisUrl) return yield* failed(`the new node in ${directory} has another URL`)
      yield* announce(`${describeStore(terms, dataDir)}, run by ${nameHolder(directory) ?? "another process"}`)
      yield* found.visit.ended
      return yield* follow(yield* find(terms, redisUrl))
    })
  const following = Fiber.join(yield* Effect.forkScoped(follow(first), { startImmediately: true }))
  const ready = "started" in first ? Effect.mapError(first.started.ready, asFailure) : Effect.void
  yield* Effect.raceFirst(following, Effect.andThen(ready, awaitRedis(redisUrl)))
  return { redisUrl, failed: following, expectClose: (isCertain) => own?.expectClose(isCertain) ?? Effect.void }
})
