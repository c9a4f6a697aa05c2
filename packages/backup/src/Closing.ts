/**
 * The last records of a node, after it has stopped serving. One that has led uploads what it still has. The sole voter
 * of an ephemeral cluster then seals the chain, so that empty replicas may start from it.
 *
 * Invariant: a seal comes after the last entry of the log, and after the last answer of the node. Before it, all
 * objects that a restore needs were found in the bucket, or were replaced by a snapshot (I152).
 *
 * If an ephemeral voter cannot write these records, its close fails (I233). A finalizer has no errors, so the
 * `StorageFailed` is a defect of the node's scope.
 */
import { type SnapshotUnwritten, StorageFailed } from "@distkv/core"
import { BucketFailed } from "@distkv/core/internal/backup"
import { Effect } from "effect"
import type { AppendError } from "./Appender.ts"
import { describeMissing, findMissing, findWholeFloor } from "./chain/Inventory.ts"
import { type Head, withBase } from "./chain/Record.ts"
import { findLongestLease, type LeadingParts } from "./Leading.ts"
import { findHorizon } from "./LogReading.ts"
import { type Uploaded, uploadSnapshot } from "./SnapshotUpload.ts"

/** How long the bucket may keep a closing node waiting, in milliseconds: for a seal without any progress, or in all. */
const patienceMs = { seal: 20_000, rest: 2000 }
const retryMs = 250

/** What a closing node has found out about the objects that a restore needs. */
interface Findings {
  objects: "unchecked" | "missing" | "replaced" | "whole"
}

/** A closed node makes no checkpoint, so its snapshot may be behind the chain. Its log then has the rest. */
const restartFrom = ({ base, mark }: Uploaded) => (head: Head): Head =>
  base.index >= head.last.index ? withBase(head, base, mark) : {
    ...withBase(head, base, mark),
    last: { index: base.index, checksum: null },
    moment: { ...mark, at: head.moment.at }
  }

/** The retries of a request that hangs would outlast the close. */
const inTime = <A>(request: Effect.Effect<A, BucketFailed>): Effect.Effect<A, BucketFailed> =>
  Effect.timeoutOrElse(request, {
    duration: patienceMs.seal,
    orElse: () => new BucketFailed({ message: "it has not answered in time", isTransient: true })
  })

/** Appends one record. Returns true if there is nothing more to do. */
const step = Effect.fnUntraced(function*(
  parts: LeadingParts,
  seals: boolean,
  findings: Findings
): Effect.fn.Return<boolean, AppendError | SnapshotUnwritten> {
  const { appender, node, patient, permit } = parts
  const tail = yield* appender.findTail
  permit.allowsLease(tail.leaseMs)
  if (appender.hasGap(tail) || findings.objects === "missing") {
    const uploaded = yield* uploadSnapshot(parts, tail)
    if (yield* appender.append(tail, 0, restartFrom(uploaded))) findings.objects = "replaced"
    return false
  }
  if (seals && findings.objects === "unchecked") {
    const missing = yield* inTime(findMissing(patient, tail.base!, tail.number))
    if (missing !== null) yield* Effect.logError(describeMissing(patient, missing))
    findings.objects = missing === null ? "whole" : "missing"
    return false
  }
  const floor = seals && findings.objects === "replaced" ? yield* inTime(findWholeFloor(patient, tail)) : null
  findings.objects = "whole"
  const target = findHorizon(node)
  const isComplete = tail.last.index >= target
  if (isComplete && (!seals || tail.standing !== "open")) return true
  yield* appender.append(
    tail,
    target,
    (head) => seals && head.last.index >= target ? { ...head, floor: floor ?? head.floor, standing: "sealed" } : head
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
  // The bucket has all that was committed.
  const isWhole = permit.holdsCommits && permit.uploadedIndex >= node.state.commit
  if (isWhole && !seals) return
  appender.begin(seals ? term : appender.term)
  appender.marks.add(appender.mark())
  permit.allowsLease(findLongestLease(node))
  let reason = "it has not answered in time"
  const finish = Effect.gen(function*() {
    const findings: Findings = { objects: "unchecked" }
    let progressAt = clock()
    while (clock() < progressAt + patienceMs.seal) {
      const stepped = yield* Effect.result(step(parts, seals, findings))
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
  if (!isEphemeral || !ownMembership.isVoter) {
    return yield* Effect.logWarning(`the backup in ${url} may lack the last writes until a leader adds them: ${reason}`)
  }
  const loss = isWhole ? "so the next replicas wait as after a crash" : "and may lack the last writes"
  const message = `the backup in ${url} was not sealed, ${loss}: ${reason}. If this data ` +
    "directory still exists, start the node on it again once the bucket works"
  yield* Effect.logError(message)
  return yield* Effect.die(new StorageFailed({ message, replaceNode: false }))
})
