/** One shared directory as this process uses it. */
import { InvalidRequest } from "@distkv/core/internal/contract"
import type { loadAttaching } from "@distkv/server/internal"
import type { Build } from "../starting/Start.ts"
import { findContradiction, type Terms } from "./Terms.ts"

export interface Directory {
  /** Absolute. */
  readonly path: string
  readonly steps: Awaited<ReturnType<typeof loadAttaching>>
  /** Starts the node in this process. `port` replaces that of the option `http`, and `redisUrl` a port 0 of `redis`. */
  readonly run: (terms: Terms, port?: number, redisUrl?: string) => Build
}

/** The error for a user whose options contradict those of the running node. */
export const checkTerms = ({ path, steps }: Directory, given: Terms, running: Terms): InvalidRequest | undefined => {
  const found = findContradiction(given, running)
  if (found === undefined) return undefined
  return new InvalidRequest({
    message: `the options contradict those of the node in ${path}, which ${steps.nameHolder(path) ?? "another user"} ` +
      `${found}: give the same options, or close all users of the directory to change them`
  })
}
