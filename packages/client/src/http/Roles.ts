/** Finds a node's role in its replies. */
import type { NodeRole } from "../calls/Link.ts"
import type { ReplyHeaders } from "../connections/Pool.ts"
import { errorOf } from "../contract/Problem.ts"

/** Undefined if the headers do not tell: nodes hide their cluster from strangers. */
export const readRole = (headers: ReplyHeaders): NodeRole | undefined => {
  const [node, leader] = [headers.get("distkv-served-by"), headers.get("distkv-leader")]
  return node === null ? undefined : leader === null ? "leaderless" : leader === node ? "leader" : "follower"
}

/** True if the reply to `/readyz` is that of a node which serves calls; undefined if it does not come from a node. */
export const judgeReadiness = (status: number, body: string): boolean | undefined => {
  if (status === 200) return true
  const failed = /^not ready: (.*)/.exec(body)?.[1]
  // A cluster that still waits for some of its voters serves calls, and so does a node without space or its bucket.
  if (status === 503 && failed !== undefined) {
    return failed.split(", ").every((check) => ["voters", "storage", "bucket"].includes(check))
  }
  // The node refuses this caller. A call will show why.
  return errorOf(body) === undefined ? undefined : status < 500
}
