/** The options with which a shared node runs. The server encodes and compares them, since `distkv run` has them too. */
import { Predicate } from "effect"
import type { BucketOptions, NodeOptions } from "../api/Options.ts"
import type { StartOptions } from "../api/StartOptions.ts"

export { anchorPaths, decodeTerms, encodeTerms } from "@distkv/server/internal"

export type Terms = Omit<NodeOptions, keyof StartOptions | "dataDir" | "shared" | "thread" | "secretFile">

/**
 * Gives the bucket these credentials in place of its own. They belong to a process and are no terms, so they are never
 * compared, printed or sent. Any other value of `backup` is left for the node's checks to refuse.
 */
export const withCredentials = (terms: Terms, credentials: BucketOptions["credentials"]): Terms => {
  const { backup } = terms
  if (typeof backup === "string") return { ...terms, backup: { url: backup, credentials } }
  return Predicate.isObject(backup) ? { ...terms, backup: { ...backup, credentials } } : terms
}
