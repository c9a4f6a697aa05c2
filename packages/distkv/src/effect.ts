/** `distkv/effect`: Layers for Effect's cluster, workflows, queues, rate limits and caches. Needs `effect` 4.2. */
export {
  DistKvCircuitBreaker,
  DistKvCluster,
  DistKvConfigProvider,
  DistKvKeyValueStore,
  DistKvMessageStorage,
  DistKvPersistedQueue,
  DistKvPersistence,
  DistKvRateLimiter,
  DistKvReactivity,
  DistKvRetention,
  DistKvRunnerStorage,
  type PrefixOption
} from "@distkv/effect"
