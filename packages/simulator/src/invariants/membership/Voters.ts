/** Evaluates memberships independently of the production rules, so that the two do not share mistakes. */
import type { Membership, NodeId } from "@distkv/core"

export const votersOf = (membership: Membership): ReadonlyArray<NodeId> =>
  membership.members.flatMap(({ id, standing }) => standing === "voter" ? [id] : [])

/** Returns the same text for equal memberships. */
export const configText = ({ features, level, members, tombstones }: Membership): string =>
  [
    ...members.map(({ address, http, id, incarnation, publicKey, standing }) =>
      [id, standing, address, http, publicKey, incarnation].join(" ")
    ),
    ...tombstones.map(({ id, publicKey }) => `gone ${id} ${publicKey}`),
    `features ${features ?? 0}`,
    `level ${level ?? 1}`
  ].join(", ")
