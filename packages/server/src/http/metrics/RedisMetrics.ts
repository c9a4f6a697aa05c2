/** The metrics of a node that serves Redis' protocol. */
import type { Status } from "@distkv/core"
import type { Exposition } from "./Exposition.ts"

export const writeRedisMetrics = (out: Exposition, { nodeId, redis }: Pick<Status, "nodeId" | "redis">): void => {
  if (redis === undefined) return
  out.gauge("redis_is_owner", "1 while this node executes Redis' commands.", redis.owner === nodeId ? 1 : 0)
  out.gauge(
    "redis_problem",
    "1 while this node finds no owner of Redis' keys, or cannot read them. distkv status says why.",
    redis.problem === null ? 0 : 1
  )
  out.gauge("redis_keys", "Redis' keys in this node's memory. Only voters have them.", redis.keys)
  out.gauge("redis_memory_used_bytes", "The memory of those keys, as INFO counts it.", redis.usedMemory)
  out.gauge("redis_memory_max_bytes", "The limit of that memory.", redis.maxMemory)
  out.gauge("redis_connections", "Redis' clients that are connected to this node.", redis.connections)
  out.counter("redis_commands_total", "The commands of those clients that were answered.", redis.commands)
}
