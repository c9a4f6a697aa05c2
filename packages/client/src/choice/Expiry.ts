/** Explains why a call has passed its deadline: either no node has served it, or the client had too much to send. */
import { Overloaded } from "@distkv/core/internal/contract"
import { Unreachable } from "../calls/Unreachable.ts"
import type { Probed } from "./Job.ts"
import type { KnownNode } from "./KnownNode.ts"
import type { Pending } from "./Pending.ts"

const describeWait = (timeoutMs: number, behind: string): Overloaded =>
  new Overloaded({
    message: `the call has waited in this client for ${timeoutMs} ms behind ${behind}, and was not sent: ` +
      "make fewer calls at once, or give them a longer timeout",
    reason: "limit",
    retryAfterMs: 100
  })

/** Notes the reason in the call, and avoids the nodes that are to blame. */
export const noteExpiry = <L extends Probed>(
  call: Pending<L>,
  nodes: ReadonlyArray<KnownNode<L>>,
  client: { readonly wasServed: boolean; readonly hasFullSessions: boolean },
  now: number
): void => {
  const { needsLeader } = call.job
  const timeoutMs = Math.round(call.job.timeoutMs)
  const isServing = (node: KnownNode<L>): boolean => node.isConnected && node.canServe(needsLeader, now)
  for (const { isSent, node } of call.attempts) {
    if (!isSent && node.link.keepsOrder && isServing(node)) {
      call.note(describeWait(timeoutMs, "other calls"))
      continue
    }
    const message = `${node.link.url}: no ${isSent ? "reply" : "connection"} within ${timeoutMs} ms`
    if (isSent) call.noteLoss(message)
    call.note(new Unreachable({ message }))
    node.avoid(now)
  }
  if (call.failure !== null || call.attempts.length > 0) return
  if (call.awaitsWindow) call.note(describeWait(timeoutMs, "other calls"))
  else if ((call.hasQueued || (call.isHeld && client.hasFullSessions)) && nodes.some(isServing)) {
    call.note(describeWait(timeoutMs, "earlier writes"))
  } else if (!client.wasServed) {
    const urls = [...new Set(nodes.map(({ link }) => link.url))].join(", ") || "the endpoints"
    call.note(new Unreachable({ message: `${urls}: no connection within ${timeoutMs} ms` }))
  }
}
