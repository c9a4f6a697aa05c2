/** Turns the options of `run` into the terms that other users of its directory compare with their own. */
import { Effect, Record, Redacted } from "effect"
import { anchorPaths, decodeTerms, encodeTerms, type NodeTerms } from "../../local/Terms.ts"
import { dropIdleSettings } from "../../options/ConfiguredOptions.ts"
import { logWarnings } from "../../options/VariableChecks.ts"
import { isNewDirectory } from "../../plan/isNewDirectory.ts"
import { readUserPassword } from "../../redis/UserPassword.ts"
import { listPeers } from "../../starting/SingleNode.ts"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import type { CommandOptions } from "../node/NodeFlags.ts"

/** If one of these is off, it counts as not given, and so accepts what a running node has. */
const switches: ReadonlySet<string> = new Set(["bootstrap", "etcd", "insecureHttp", "insecureRedis", "trustLoopback"])

export const readTerms = Effect.fnUntraced(
  function*(given: CommandOptions): Effect.fn.Return<NodeTerms, CommandFailed> {
    const { options: { dataDir: _, process: { shared }, redis = {}, ...rest }, warnings } = dropIdleSettings(given)
    yield* logWarnings(warnings)
    if (shared === false) yield* Effect.logWarning("DISTKV_SHARED is ignored, because run always shares its directory")
    const isAlone = listPeers(rest).length === 0 && rest.settings?.start === undefined
    if (rest.bootstrap === false && isAlone && isNewDirectory(given.dataDir)) {
      return yield* misused(
        "DISTKV_BOOTSTRAP (--bootstrap) is off, but without peers, run would make this new directory a cluster of " +
          "one. Set DISTKV_PEERS, or to wait for a cluster, DISTKV_START=await"
      )
    }
    const password = yield* Effect.mapError(readUserPassword(redis), ({ message }) => misused(message))
    const terms: NodeTerms = {
      ...Record.filter(rest as Record<string, unknown>, (value, name) => value !== false || !switches.has(name)),
      secret: given.secret?.map(Redacted.value),
      redis: { ...redis, passwordFile: undefined, password: password && Redacted.value(password) }
    }
    return decodeTerms(encodeTerms(anchorPaths(terms, process.cwd())))
  }
)
