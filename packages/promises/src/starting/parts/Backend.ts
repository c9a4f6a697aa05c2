export { followCalls } from "@distkv/core/internal"
