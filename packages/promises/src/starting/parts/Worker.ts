export { startWorker } from "@distkv/core/internal"
