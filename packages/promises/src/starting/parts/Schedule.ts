export { startSchedule } from "@distkv/core/internal"
