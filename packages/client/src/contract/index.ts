/** `@distkv/client/contract`: how calls, results and failures are written over HTTP, for both sides. */
export * from "./Idempotency.ts"
export * from "./LeaseWire.ts"
export * from "./NodeUrl.ts"
export * from "./Problem.ts"
export * from "./Timeout.ts"
export * from "./TxnWire.ts"
export * from "./WatchWire.ts"
export * from "./Wire.ts"
