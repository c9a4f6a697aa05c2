/**
 * The last records of a node, after it has stopped serving. One that has led uploads what it still has. The sole voter
 * of an ephemeral cluster then seals the chain, so that empty replicas may start from it.
 *
 * Invariant: a seal comes after the last entry of the log, and after the last answer of the node.
 */
import { Effect } from "effect"
import type { SnapshotUnwritten } from "../ports/StateStore.ts"
import type { AppendError } from "./Appender.ts"
import { announce, findLongestLease, type LeadingParts } from "./Leading.ts"
import { uploadSnapshot } from "./SnapshotUpload.ts"

/** How long the bucket may keep a closing node waiting, in milliseconds: for a seal without any progress, or in all. */
const patienceMs = { seal: 20_000, rest: 2000 }
const retryMs = 250

/** Appends one record. Returns true if there is nothing more to do. */
const step = Effect.fnUntraced(function*(
  { appender, node, patient, permit }: LeadingParts,
  seals: boolean
): Effect.fn.Return<boolean, AppendError | SnapshotUnwritten> {
  const tail = yield* appender.findTail
  permit.allowsLease(tail.leaseMs)
  if (appender.hasGap(tail)) {
    const uploaded = yield* uploadSnapshot(node, patient, tail)
    yield* appender.append(tail, 0, announce(uploaded))
    return false
  }
  const target = appender.horizon
  const isComplete = tail.last.index >= target
  if (isComplete && (!seals || tail.standing !== "open")) return true
  yield* appender.append(
    tail,
    target,
    (head) => seals && head.last.index >= target ? { ...head, standing: "sealed" } : head
  )
  return false
})

export const closeChain = Effect.fnUntraced(function*(
  parts: LeadingParts,
  isEphemeral: boolean
): Effect.fn.Return<void> {
  const { appender, node, patient: { bucket: { url } }, permit } = parts
  const { clusterId, ownMembership, parts: { clock }, term } = node.state
  const seals = isEphemeral && ownMembership.isSoleVoter && ownMembership.refused === null
  if (clusterId === null || node.refusal()?._tag !== "Shutdown" || (appender.term < 0 && !seals)) return
  appender.begin(seals ? term : appender.term)
  appender.marks.add(appender.mark())
  permit.allowsLease(findLongestLease(node))
  let reason = "it has not answered in time"
  const finish = Effect.gen(function*() {
    let progressAt = clock()
    while (clock() < progressAt + patienceMs.seal) {
      const stepped = yield* Effect.result(step(parts, seals))
      if (stepped._tag === "Success") {
        if (stepped.success) return true
        progressAt = clock()
        continue
      }
      const { failure } = stepped
      if (failure._tag === "Outranked" && !seals) return true
      reason = failure.message
      if (failure._tag !== "BucketFailed" || !failure.isTransient) return false
      yield* Effect.sleep(retryMs)
    }
    return false
  })
  const isDone = yield* seals
    ? finish
    : Effect.timeoutOrElse(Effect.interruptible(finish), {
      duration: patienceMs.rest,
      orElse: () => Effect.succeed(false)
    })
  if (isDone) {
    return seals
      ? yield* Effect.logInfo(`sealed the backup in ${url}: the next replicas start from it`)
      : undefined
  }
  yield* seals
    ? Effect.logError(`the backup in ${url} was not sealed, and may lack the last writes: ${reason}`)
    : Effect.logWarning(`the backup in ${url} may lack the last writes until a leader adds them: ${reason}`)
})
