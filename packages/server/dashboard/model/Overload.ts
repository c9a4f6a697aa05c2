/** Tells why a node refuses calls, and what to add. */
import type { NodeMetrics } from "@distkv/core"

type Reason = keyof NonNullable<NodeMetrics["overloadedBy"]>
type Counts = Pick<NodeMetrics, "overloadedBy">

const texts: Readonly<Record<Reason, readonly [cause: string, remedy: string]>> = {
  load: ["they arrived faster than it served them", "Send fewer calls, or give the nodes more CPU time."],
  cpu: ["CPU time was short", "Give the nodes more CPU time."],
  disk: ["a disk did not keep up", "Write less, or use disks with more IOPS."],
  memory: ["the leader's memory was short", "Write less, or give the nodes more memory."],
  follower: ["a follower was behind", "Check the followers, and their links to the leader."],
  takeover: ["it waited for the locks of the former cluster", "This ends by itself."],
  bucket: ["its writes waited for the bucket", "Check the bucket, and the leader's link to it."],
  limit: ["too many were in progress at once", "Make fewer calls at once."],
  quota: ["a credential had used up its quota", "Spread its clients over all nodes, or give them tokens of their own."],
  unknown: ["it was overloaded", "Spread clients over all nodes, or send fewer calls at once."]
}

/** The title and the advice for the commonest reason between two readings. */
export const describeOverload = (id: string, first: Counts, last: Counts): [title: string, advice: string] => {
  const count = (reason: Reason): number => (last.overloadedBy?.[reason] ?? 0) - (first.overloadedBy?.[reason] ?? 0)
  const reason = (Object.keys(texts) as Array<Reason>).reduce((a, b) => count(b) > count(a) ? b : a, "unknown")
  const [cause, remedy] = texts[reason]
  return [`${id} refused calls because ${cause}`, remedy]
}
