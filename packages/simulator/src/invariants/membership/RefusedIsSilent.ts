/**
 * A node that its cluster has permanently refused (because it was removed, or returned with an older directory) neither
 * requests nor grants votes, across all restarts. The refusal on its disk counts. (It may still acknowledge its own
 * removal.)
 */
import type { PeerMessage } from "@distkv/core"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

const takesPart = (message: PeerMessage): boolean =>
  message._tag === "VoteRequest" || (message._tag === "VoteReply" && message.granted)

export const refusedIsSilent = (world: GlobalView): Invariant => ({
  id: "D09",
  title: "refused nodes do not vote",
  sent: ({ disk, id }, to, message) => {
    const refused = disk.identity?.refused
    if (refused === undefined || !takesPart(message)) return
    world.violate("D09", `${id} was refused as ${refused}, and sends ${to} a ${message._tag}`)
  }
})
