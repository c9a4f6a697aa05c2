/** Executes the claim of a txn. `formats/JobRecord.ts` describes the entries that it writes. */
import { encodeText } from "../../../domain/Bytes.ts"
import type { ClaimResponse, JobClaim } from "../../../domain/calls/JobClaim.ts"
import type { Entry, Key } from "../../../domain/Entry.ts"
import type { SetFlaw } from "../../../domain/Txn.ts"
import { idIn, maxClaimedBytes, readyValue } from "../../../formats/JobRecord.ts"
import { toRunning } from "../../../formats/JobState.ts"
import { detached } from "../../tables/Attachment.ts"
import type { TxnView } from "../TxnView.ts"
import { JobSearch } from "./JobSearch.ts"

/** Returns a flaw if the lease cannot hold the claims. The view must not be read afterwards. */
export function* claimJobs(view: TxnView, claim: JobClaim): Generator<void, ClaimResponse | SetFlaw> {
  const search = new JobSearch(view, claim, claim.lease === null ? 0 : claim.limit)
  yield* search.run()
  const { after, found, hasSuspect, keys, more, nextDueAt } = search
  const value = encodeText(claim.claimant)
  const entries: Array<Entry> = []
  let bytes = 0
  for (const { key: readyKey, progress } of found) {
    // The search has gone further than the claim, so its cursors do not hold.
    if (bytes >= maxClaimedBytes) return { entries, more: true, nextDueAt, hasSuspect, after: claim.after }
    const key = keys.claim + idIn(readyKey) as Key
    const attachment = view.attachmentOf({ _tag: "Set", key, value, previous: false, leaseId: claim.lease }, null)
    if (typeof attachment === "string") return attachment
    const running = encodeText(readyValue(toRunning(progress, claim.sole)))
    view.set(readyKey, running, yield* view.metadata(readyKey), detached)
    view.set(key, value, null, attachment)
    entries.push(view.changes.get(readyKey)!.entry!)
    const element = yield* view.get(keys.element + idIn(readyKey) as Key)
    if (element !== null) entries.push(element)
    bytes += element?.value.length ?? 0
  }
  return { entries, more, nextDueAt, hasSuspect, after }
}
