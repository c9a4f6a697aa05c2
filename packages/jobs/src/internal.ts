/** `@distkv/jobs/internal`: for distkv's own packages, and closed to users. */
export { addUnlessKnown, makeElementOps } from "./Adding.ts"
export { makeScheduleControls } from "./cron/Controls.ts"
export { parseInstants } from "./cron/Instants.ts"
export { measureLateness } from "./cron/Lateness.ts"
export { locateSchedule, readSchedule, toCronPrefix } from "./cron/Layout.ts"
export { checkSchedule } from "./cron/Options.ts"
export { startSchedule } from "./cron/Start.ts"
export { findUpcoming } from "./cron/Timing.ts"
export { describeCause, shorten } from "./Failure.ts"
export { type ActivityReport, readActivity } from "./inspection/Activity.ts"
export { cancelJob, endDelay } from "./inspection/Changing.ts"
export { isStored, type QueueSummary, summarizeQueue } from "./inspection/Counting.ts"
export { describeFailed, type StoredJob, toFailedPrefix } from "./inspection/Describing.ts"
export { listJobs } from "./inspection/Listing.ts"
export { readDetails, readEntries } from "./inspection/Lookup.ts"
export type { ManagementCalls } from "./inspection/ManagementCalls.ts"
export { forget, resolveFailed } from "./inspection/Settled.ts"
export {
  defaultQueuePrefix,
  type Element,
  encodeElement,
  isStamp,
  queueAt,
  readClaimant,
  stampOf,
  type StoredQueue,
  wallTime
} from "./Layout.ts"
export { checkCloseOptions, checkWorkOptions } from "./Options.ts"
export { setPaused } from "./Pausing.ts"
export { makeProducer } from "./Producer.ts"
export { escape, hash, isHash, segment, unescape } from "./Segments.ts"
export { makeSharedTxn, type SharedTxn } from "./SharedTxns.ts"
export { explainUnsupported, makeUpgradeRequest } from "./StoreClaim.ts"
export type { Handler, StopReason } from "./worker/Attempt.ts"
export { warnOfFailedJob } from "./worker/Claim.ts"
export type { Ending } from "./worker/Ending.ts"
export { type Consumer, Engine, makeEngine, type Taken } from "./worker/Engine.ts"
export { returnJobs } from "./worker/returnJobs.ts"
export { type RunningWorker, startWorker } from "./worker/Worker.ts"
