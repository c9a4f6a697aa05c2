/** One shared directory as this process uses it. */
import { InvalidRequest } from "@distkv/core/internal/contract"
import type { loadSharing, Visit } from "@distkv/server/internal"
import type { Effect, Scope } from "effect"
import type { Failure } from "../running/Failures.ts"
import type { Build, Started } from "../starting/Start.ts"
import type { Terms } from "./Terms.ts"

export interface Directory {
  /** Absolute. */
  readonly path: string
  readonly steps: Awaited<ReturnType<typeof loadSharing>>
  /** Starts the node in this process. `port` replaces a port 0 of the option `http`, and `redisUrl` one of `redis`. */
  readonly run: (terms: Terms, port?: number, redisUrl?: string) => Build
}

/** The error for a user whose options contradict those of the running node. */
export const checkTerms = ({ path, steps }: Directory, given: Terms, running: Terms): InvalidRequest | undefined => {
  const found = steps.describeContradiction(path, given, running)
  if (found === undefined) return undefined
  return new InvalidRequest({
    message: `${found}: give the same options, or close all users of the directory to change them`
  })
}

const unshared = ", which does not share it: give its open the option shared: true too, or close it there. " +
  "If it is distkv start, use connect"

/** Visits the directory's node, or starts it with `run`. Either ends with the scope. */
export const findNode = (
  { path, steps }: Directory,
  run: Build
): Effect.Effect<{ readonly visit: Visit } | { readonly started: Started }, Failure, Scope.Scope> =>
  steps.findNode(path, run, unshared)
