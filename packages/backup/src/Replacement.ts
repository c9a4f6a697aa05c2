/** How a node learns from the chain that its data must not be served again. */
import { Data } from "effect"
import type { Chain } from "./chain/Chain.ts"
import type { Link } from "./chain/Record.ts"

/** Another cluster has taken this one's place, or may take it at any moment. */
export class Replaced extends Data.TaggedError("Replaced")<{ readonly message: string }> {}

/** Null unless the chain says that this cluster must never serve again. */
export const findReplacement = ({ bucket }: Chain, tail: Link, clusterId: string | null): Replaced | null => {
  const reason = tail.clusterId === clusterId
    ? tail.standing === "dead" ? "was declared dead" : null
    : tail.ancestors.some((id) => id === clusterId)
    ? `was replaced by cluster ${tail.clusterId}`
    : null
  return reason === null ? null : new Replaced({ message: `this cluster ${reason}, as ${bucket.url} says` })
}
