/**
 * Claims jobs while the cluster lacks the store's claim: it lists a page, and tries a guarded txn. It knows no
 * priorities and no `maxRunning`, which cannot be used before then.
 */
import {
  type Entry,
  Guard,
  type JobClaim,
  maxTxnOperations,
  Op,
  type ServiceError
} from "@distkv/core/internal/contract"
import {
  countLoss,
  defaultPriority,
  findReadyRange,
  idIn,
  isSuspect,
  maxClaimedBytes,
  type Progress,
  readyOf,
  readyValue,
  toRunning
} from "@distkv/core/internal/jobs"
import { Effect, Random } from "effect"
import type { StoredQueue } from "../Layout.ts"
import type { Write } from "../SharedTxns.ts"
import type { Claimed } from "../StoreClaim.ts"

type Candidate = Entry & { readonly progress: Progress }

const operationsPerJob = 3
const pageSize = maxTxnOperations
/** The store may get its claim at any time, and then have jobs with priorities. */
const recheckMs = 30_000
const encoder = new TextEncoder()

const listPage = Effect.fnUntraced(function*(queue: StoredQueue, { after: [after], now, suspects }: JobClaim) {
  const { from, to } = findReadyRange(queue, defaultPriority, now)
  const { entries, more, revision } = yield* queue.kv.list({ from, to, after, limit: pageSize })
  const jobs = entries.map((entry) => ({ entry, ready: readyOf(queue, entry) }))
  const touched = jobs.filter(({ entry, ready }) => entry.version > 1 || ready?.claimed === true)
  const keys = touched.map(({ entry }) => queue.claim + idIn(entry.key))
  const claims = keys.length === 0 ? [] : (yield* queue.kv.getMany(keys, { atRevision: revision })).entries
  const passed = new Set(claims.flatMap((claim) => claim === null ? [] : idIn(claim.key)))
  const page = { more, nextDueAt: now + recheckMs, hasSuspect: false, after: after ? [after] : [], revision }
  const candidates: Array<Candidate> = []
  for (const { entry, ready } of jobs) {
    if (ready !== null && !passed.has(ready.id)) {
      if (ready.visibleAt > now) {
        return { ...page, candidates, more: false, nextDueAt: Math.min(ready.visibleAt, page.nextDueAt) }
      }
      const progress = countLoss(ready)
      page.hasSuspect ||= isSuspect(progress)
      if (isSuspect(progress) === (suspects === "take")) candidates.push({ ...entry, progress })
      else if (suspects !== "skip") return { ...page, candidates, more: false }
      passed.add(ready.id)
    }
    if (more && candidates.length === 0) page.after = [entry.key]
  }
  return { ...page, candidates }
})

/** Like `claimInStore`. If other processes work on the queue too, it takes a random part of the page. */
export const claimWithGuards = Effect.fnUntraced(function*(
  queue: StoredQueue,
  claim: JobClaim,
  write: Write | undefined,
  hasRivals: boolean
): Effect.fn.Return<Claimed | null, ServiceError> {
  const { candidates, ...page } = yield* listPage(queue, claim)
  const room = maxTxnOperations - Math.max(write?.then.length ?? 0, write?.if.length ?? 0)
  const count = Math.min(claim.limit, Math.floor(room / operationsPerJob))
  const parts = hasRivals && page.more ? Math.min(16, Math.floor(candidates.length / Math.max(1, count))) : 1
  const first = count * Math.floor((yield* Random.next) * parts)
  let bytes = 0
  const chosen = candidates.slice(first, first + count)
    .filter(({ progress }, index) => (bytes += progress.bytes) <= maxClaimedBytes || index === 0)
    .map((one) => ({ ...one, value: encoder.encode(readyValue(toRunning(one.progress, claim.sole))) }))
  const result = chosen.length === 0 ? null : yield* queue.kv.txn({
    if: [
      ...write?.if ?? [],
      Guard.absent(queue.paused),
      ...chosen.flatMap((
        { key, modRevision }
      ) => [Guard.modRevision(key, "=", modRevision), Guard.absent(queue.claim + idIn(key))])
    ],
    then: [
      ...chosen.map(({ key }) => Op.get(queue.element + idIn(key))),
      ...chosen.flatMap((
        { key, value }
      ) => [Op.set(key, value), Op.set(queue.claim + idIn(key), claim.claimant, { lease: claim.lease! })]),
      ...write?.then ?? []
    ],
    else: [Op.get(queue.paused)]
  })
  if (result?.succeeded === true) {
    const entries = chosen.flatMap((one, index) => [one, result.responses[index] as Entry | null]).filter((one) =>
      one !== null
    )
    return { ...page, entries, more: page.more || candidates.length > chosen.length, claimedAt: result.revision }
  }
  if (write !== undefined && !(yield* queue.kv.txn({ if: write.if, then: write.then })).succeeded) return null
  const isPaused = result?.responses[0] != null
  return { ...page, entries: [], more: !isPaused && (page.more || candidates.length > 0), claimedAt: page.revision }
})
