export { startSchedule } from "@distkv/jobs/internal"
