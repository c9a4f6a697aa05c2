/** The metrics of a node that serves the Redis protocol. */
import type { Status } from "@distkv/core"
import type { Exposition } from "./Exposition.ts"

/** Each has a sample at all times, so that an alert ends with its cause. */
const findingKinds = [
  "memoryFull",
  "diskFull",
  "memoryNearlyFull",
  "dataEvicted",
  "keysEvicted",
  "slowCommand",
  "unknownCommand",
  "eventsOff"
]

export const writeRedisMetrics = (out: Exposition, { nodeId, redis }: Pick<Status, "nodeId" | "redis">): void => {
  if (redis === undefined) return
  const { counters, findings } = redis
  out.gauge("redis_is_owner", "1 while this node executes Redis commands.", redis.owner === nodeId ? 1 : 0)
  out.gauge(
    "redis_problem",
    "1 while this node finds no owner of Redis keys or cannot read them, or writes get OOM. distkv status says why.",
    redis.problem === null ? 0 : 1
  )
  out.gauge("redis_keys", "Redis keys in this node's memory. Only voters have them.", redis.keys)
  out.gauge("redis_memory_used_bytes", "The memory of those keys, as INFO counts it.", redis.usedMemory)
  out.gauge("redis_memory_max_bytes", "The limit of that memory.", redis.maxMemory)
  out.gauge("redis_connections", "Redis clients that are connected to this node.", redis.connections)
  out.counter("redis_commands_total", "The commands of those clients that were answered.", redis.commands)
  if (findings === undefined || counters === undefined) return
  out.labelled(
    "redis_finding",
    "gauge",
    "1 while the owner of Redis keys has a finding of this kind. distkv status gives the remedy.",
    "kind",
    findingKinds.map((kind) => [kind, Number(findings.some((one) => one.kind === kind))])
  )
  out.counter("redis_hits_total", "The keys that reading commands found while this node was the owner.", counters.hits)
  out.counter("redis_misses_total", "The keys that those commands did not find.", counters.misses)
  out.counter("redis_evicted_keys_total", "The keys that this node has evicted.", counters.evictedKeys)
  out.counter(
    "redis_refused_writes_total",
    "The commands that this node has answered with OOM.",
    counters.refusedWrites
  )
  out.counter(
    "redis_slow_commands_total",
    "The commands that have entered SLOWLOG on this node.",
    counters.slowCommands
  )
}
