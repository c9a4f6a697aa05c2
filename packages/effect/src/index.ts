/** `@distkv/effect`: Layers that implement Effect's own services on the `DistKv` service. */
export * as DistKvKeyValueStore from "./DistKvKeyValueStore.ts"
export * as DistKvPersistence from "./DistKvPersistence.ts"
export * as DistKvRateLimiter from "./DistKvRateLimiter.ts"
export type { PrefixOption } from "./internal/Keys.ts"
