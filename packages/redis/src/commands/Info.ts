import { MiB } from "../protocol/Limits.ts"
import { verbatim } from "../protocol/Reply.ts"
import { redisVersion } from "../protocol/Version.ts"
import type { Handler } from "../state/Command.ts"
import type { ServerState } from "../state/ServerState.ts"

const inMiB = (bytes: number): string => `${(bytes / MiB).toFixed(2)}M`

const listSections = (server: ServerState): Record<string, Record<string, string | number>> => {
  const { keyspace, memory, options, subscriptions } = server
  const stats = server.stats()
  const uptime = server.secondsSince(0)
  return {
    Server: {
      redis_version: redisVersion,
      server_name: "distkv",
      redis_mode: "standalone",
      arch_bits: 64,
      uptime_in_seconds: uptime,
      uptime_in_days: Math.floor(uptime / 86_400)
    },
    Clients: { connected_clients: stats.clients, blocked_clients: stats.blockedClients },
    Memory: {
      used_memory: memory.used,
      used_memory_human: inMiB(memory.used),
      number_of_cached_scripts: keyspace.scripts.size,
      maxmemory: memory.limit.maxMemory,
      maxmemory_human: inMiB(memory.limit.maxMemory),
      maxmemory_policy: options.policy
    },
    Persistence: { loading: 0 },
    Stats: {
      total_commands_processed: stats.commands,
      expired_keys: stats.expiredKeys,
      evicted_keys: stats.evictedKeys,
      pubsub_channels: subscriptions.channels.size,
      pubsub_patterns: subscriptions.patterns.size
    },
    Replication: { role: "master", connected_slaves: 0 },
    Cluster: { cluster_enabled: 0 },
    Keyspace: Object.fromEntries(
      keyspace.databases.flatMap(({ index, table: { entries, expiring } }) =>
        entries.size === 0 ? [] : [[`db${index}`, `keys=${entries.size},expires=${expiring.size},avg_ttl=0`]]
      )
    )
  }
}

export const info: Handler = ({ server }, args) => {
  const wanted = new Set(args.map((name) => name.toLowerCase()))
  const wantsAll = wanted.size === 0 || ["all", "default", "everything"].some((name) => wanted.has(name))
  const sections = Object.entries(listSections(server)).filter(([title]) => wantsAll || wanted.has(title.toLowerCase()))
  const lines = sections.flatMap((
    [title, fields]
  ) => [`# ${title}`, ...Object.entries(fields).map((field) => field.join(":")), ""])
  return verbatim(lines.join("\r\n"))
}
