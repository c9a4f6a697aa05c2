/**
 * `@distkv/client/internal`: for the server and its command line, and closed to users. It has the encoding of calls,
 * results and failures over HTTP, and the parts of the client's connections. It does not load the client itself.
 */
export { certificatesIn, pemText } from "./connections/Certificates.ts"
export { type BareEndpoint, type Endpoint, endpointsOf, requestTo } from "./connections/Endpoint.ts"
export * from "./contract/Bodies.ts"
export * from "./contract/Idempotency.ts"
export * from "./contract/JsonScan.ts"
export * from "./contract/LeaseWire.ts"
export * from "./contract/LockWire.ts"
export * from "./contract/MethodOverride.ts"
export * from "./contract/NodeUrl.ts"
export * from "./contract/Problem.ts"
export * from "./contract/Timeout.ts"
export * from "./contract/TokenWire.ts"
export * from "./contract/TxnWire.ts"
export * from "./contract/WatchWire.ts"
export * from "./contract/Wire.ts"
export type { Probing } from "./http/Liveness.ts"
export { serviceOverLink } from "./service/OverLink.ts"
export * from "./StoreCopy.ts"
