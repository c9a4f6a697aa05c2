/**
 * `@distkv/client`: clients of a node's HTTP interface, which fail over between endpoints. `DistKvClient` has the calls
 * of the interface, `RemoteDistKv` provides the service `DistKv`.
 */
export type { ClientOptions, Tunnels } from "./connections/ClientOptions.ts"
export * from "./contract/Wire.ts"
export * from "./DistKvClient.ts"
export { Unreachable } from "./Endpoints.ts"
export type { LeaseClient } from "./LeaseCalls.ts"
export * as RemoteDistKv from "./RemoteDistKv.ts"
export { readRange } from "./RemoteRanges.ts"
export { watchRange } from "./RemoteWatch.ts"
export type { CreatedToken, NewToken, TokenClient } from "./TokenCalls.ts"
