/** `@distkv/jobs/internal`: for distkv's own packages, and closed to users. */
export { addUnlessKnown, makeElementOps } from "./Adding.ts"
export { makeScheduleControls } from "./cron/Controls.ts"
export { findQueuePrefix, readSchedule } from "./cron/Layout.ts"
export { checkSchedule } from "./cron/Options.ts"
export { startSchedule } from "./cron/Start.ts"
export { describeCause, shorten } from "./Failure.ts"
export { listFolders, skipFolder } from "./Folders.ts"
export type { ManagementCalls } from "./inspection/ManagementCalls.ts"
export { forget } from "./inspection/Settled.ts"
export type { JobSpan } from "./JobSpans.ts"
export {
  defaultQueuePrefix,
  type Element,
  encodeElement,
  isStamp,
  queueAt,
  stampOf,
  type StoredQueue
} from "./Layout.ts"
export { checkCloseOptions, checkWorkOptions, defaultShutdownMs } from "./Options.ts"
export { makeProducer } from "./Producer.ts"
export { escape, hash, isHash, segment, unescape } from "./Segments.ts"
export { makeSharedTxn, type SharedTxn } from "./SharedTxns.ts"
export type { Handler, StopReason } from "./worker/Attempt.ts"
export { warnOfFailedJob } from "./worker/Claim.ts"
export type { Ending } from "./worker/Ending.ts"
export { type Consumer, Engine, makeEngine, type Taken } from "./worker/Engine.ts"
export { returnJobs } from "./worker/returnJobs.ts"
export { type RunningWorker, startWorker } from "./worker/Worker.ts"
