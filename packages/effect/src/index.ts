/** `@distkv/effect`: Layers that implement Effect's own services on the `DistKv` service. */
export * as DistKvConfigProvider from "./DistKvConfigProvider.ts"
export * as DistKvKeyValueStore from "./DistKvKeyValueStore.ts"
export * as DistKvPersistedQueue from "./DistKvPersistedQueue.ts"
export * as DistKvPersistence from "./DistKvPersistence.ts"
export * as DistKvRateLimiter from "./DistKvRateLimiter.ts"
export * as DistKvReactivity from "./DistKvReactivity.ts"
export type { PrefixOption } from "./internal/Keys.ts"
