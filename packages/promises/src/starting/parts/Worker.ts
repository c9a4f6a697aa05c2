export { startWorker } from "@distkv/jobs/internal"
