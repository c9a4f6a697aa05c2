/** Handles events of the background fibers. Every role handles these alike. */
import { compact } from "../log/Compacting.ts"
import type { SnapshotEvent } from "../snapshots/SnapshotTasks.ts"
import type { NodeMessage } from "./NodeMessage.ts"
import type { NodeState } from "./NodeState.ts"

type BackgroundEvent =
  | SnapshotEvent
  | Extract<NodeMessage, { readonly _tag: "LinkClosed" | "LinkOpened" | "EarlyElectionDue" | "SilenceDue" }>
  | Extract<NodeMessage, { readonly _tag: "GoOn" | "SpaceChanged" | "CampaignPermitted" | "ComparisonEnded" }>

export const takeBackgroundEvent = (node: NodeState, event: BackgroundEvent): void => {
  switch (event._tag) {
    case "GoOn":
      return node.turn.wentOn()
    case "LinkClosed":
      node.replica?.recentPeers.noteClosedLink(event.peer, node.now + 2 * node.parts.electionTimeout)
      return node.earlyElection.linkClosed(event.peer)
    case "LinkOpened":
      if (event.peer === node.leader) node.recoverRequests()
      return
    case "EarlyElectionDue":
      return node.earlyElection.campaignIfDue()
    case "SilenceDue":
      return node.role === "Follower" ? node.suspicion.suspectIfDue() : undefined
    case "CampaignPermitted":
      node.parts.permit!.mayCampaign = event.isPermitted
      return
    case "ComparisonEnded":
      node.parts.permit!.awaitsComparison = false
      return
    case "SpaceChanged": {
      const { bytes: left, checkpointed = node.machine.checkpointed, full: isFull, state = null } = event
      node.space.measured({ isFull, left, state, checkpointed })
      if (isFull && state === null) node.receiving.giveUp()
      // The log gives way, and a full node makes no checkpoint that would cause this.
      if (isFull) compact(node)
      return
    }
    case "Checkpointed":
      node.receiving.tryInstall()
      return compact(node)
    case "SnapshotKept":
    case "SnapshotPrepared":
    case "SnapshotRefused":
      return node.receiving.take(event)
    case "SnapshotInstalled":
      node.receiving.installed(event.meta, event.tables)
      return compact(node)
    case "SnapshotBuilt":
    case "SnapshotRead":
      // These answer a leader, which this node no longer is.
      return
  }
}
