/**
 * `@distkv/jobs/internal/reports`: what the command line and the dashboard show of jobs, and do to them. It is apart
 * from `internal.ts`, which clients load.
 */
export { type ActivityReport, readActivity } from "../inspection/Activity.ts"
export { isStored, summarizeQueue } from "../inspection/Counting.ts"
export { readRanges } from "../inspection/ReadyRanges.ts"
export { resolveFailed } from "../inspection/Settled.ts"
export * from "./Actions.ts"
export { listFailed } from "./FailedElements.ts"
export { findJob, listFullJobs, listHung, listJobs, searchQueues } from "./Jobs.ts"
export { listQueues, type NamedQueue, openQueue, orIfForbidden, toSegment } from "./Queues.ts"
export type * from "./Reports.ts"
export { findSchedule, listSchedules } from "./Schedules.ts"
export { toText } from "./toText.ts"
