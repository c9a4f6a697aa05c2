/**
 * `@distkv/core/internal/jobs`: what jobs need of core beyond `contract.ts`. Clients run jobs too, so this list also
 * loads neither Raft nor the store.
 */
export { runCodec, runDecoder, schemaCodec } from "../collections/Codec.ts"
export { writeJson } from "../collections/Json.ts"
export { type ClaimResponse, maxClaimedJobs, maxRunningLimit } from "../domain/calls/JobClaim.ts"
export { compareKeys } from "../domain/Entry.ts"
export { maxTtlMs } from "../domain/Lease.ts"
export { expectCloseOf } from "../ExpectClose.ts"
export { findQueueOfClaim } from "../formats/JobKeys.ts"
export {
  defaultPriority,
  findPlace,
  findReadyRange,
  idIn,
  makeQueueKeys,
  parsePlace,
  placeOf,
  priorities,
  type QueueKeys,
  readProgress,
  type Ready,
  readyKey,
  readyOf,
  readyValue,
  sortable,
  textOf
} from "../formats/JobRecord.ts"
export { countLoss, describeExhaustion, isLastChance, isSuspect, toDelayed, toReturned } from "../formats/JobState.ts"
export { checkOptions, refuse, schemaRule } from "../recipes/Arguments.ts"
export { observeHandler, rejectPayload } from "../recipes/HandlerObserver.ts"
export type { ProcessLease } from "../recipes/leases/ProcessLease.ts"
export { acquireSharedLease } from "../recipes/leases/SharedLease.ts"
export { keepWatching, untilAvailable } from "../recipes/Outages.ts"
export { PerStore } from "../recipes/PerStore.ts"
export { isTransient } from "../recipes/Retry.ts"
export { forEachCommit, notingCommits, withSeveralCommits } from "../recipes/SeveralCommits.ts"
export { withStepRetries } from "../recipes/Steps.ts"
export { pauseAfter } from "../recipes/Store.ts"
export { hashUtf16 } from "../recipes/ThisProcess.ts"
export { findOwnTxn } from "../requests/CapturedCalls.ts"
export { invalid, isObject, refuseText } from "../requests/Checks.ts"
export { asksForAll, maxWholeBytes, tooLongToList } from "../requests/lists/WholeList.ts"
export { awaitPreconditions, findPreconditions } from "../requests/order/Preconditions.ts"
export { findSingleUses, markSingleUse, takeSingleUses, withoutSingleUses } from "../requests/order/SingleUse.ts"
export { checkWhenRun, keepingRunOpen, outsideOfRun, withSlipChecks } from "../requests/slips/FiberCalls.ts"
export { identifyStore, learnStore } from "../requests/StoreIdentity.ts"
export { countUtf8Bytes } from "../requests/Values.ts"
export { type Alarm, awaitStoppedTestClock, limitSleep, stopSkipsAt } from "../TimeSkips.ts"
