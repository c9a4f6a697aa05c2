import { MiB } from "../../protocol/Limits.ts"
import { verbatim } from "../../protocol/Reply.ts"
import { redisVersion } from "../../protocol/Version.ts"
import type { Client } from "../../state/Client.ts"
import type { Handler } from "../../state/Command.ts"
import { readResidentBytes } from "../../state/readResidentBytes.ts"

type Section = (client: Client) => Record<string, string | number>

const withHuman = (name: string, bytes: number): Record<string, string | number> => ({
  [name]: bytes,
  [`${name}_human`]: `${(bytes / MiB).toFixed(2)}M`
})

const describeServer: Section = ({ localAddress, server }) => ({
  redis_version: redisVersion,
  server_name: "distkv",
  redis_mode: "standalone",
  os: `${process.platform} ${process.arch}`,
  arch_bits: 64,
  process_id: process.pid,
  tcp_port: /\d*$/.exec(localAddress)![0] || 0,
  uptime_in_seconds: server.secondsSince(0),
  uptime_in_days: Math.floor(server.secondsSince(0) / 86_400)
})

/** As in Redis, the ratio compares the whole process with the keys. Here, that process may be a service too. */
const describeMemory: Section = ({ server: { activity, keyspace, memory, options } }) => {
  const rss = readResidentBytes()
  return {
    ...withHuman("used_memory", memory.used),
    ...withHuman("used_memory_rss", rss),
    ...withHuman("used_memory_peak", Math.max(activity.peakBytes, memory.used)),
    number_of_cached_scripts: keyspace.scripts.size,
    ...withHuman("maxmemory", memory.maxMemory),
    maxmemory_policy: options.policy,
    mem_fragmentation_ratio: (rss / Math.max(memory.used, MiB)).toFixed(2)
  }
}

const describeStats: Section = ({ now, server: { activity, keyspace, memory, subscriptions } }) => ({
  total_connections_received: activity.counters.connections,
  total_commands_processed: activity.counters.commands,
  instantaneous_ops_per_sec: activity.commandsPerSecond(now),
  total_net_input_bytes: activity.counters.inputBytes,
  total_net_output_bytes: activity.counters.outputBytes,
  expired_keys: keyspace.expiredKeys,
  evicted_keys: memory.evictedKeys,
  keyspace_hits: activity.counters.hits,
  keyspace_misses: activity.counters.misses,
  pubsub_channels: subscriptions.channels.size,
  pubsub_patterns: subscriptions.patterns.size,
  pubsubshard_channels: subscriptions.shardChannels.size
})

const describeCommands: Section = ({ server }) =>
  Object.fromEntries(Array.from(server.activity.counters.byCommand, ([{ name }, { calls, failed, ms, rejected }]) => {
    const times = `usec=${Math.round(1000 * ms)},usec_per_call=${(1000 * ms / (calls || 1)).toFixed(2)}`
    return [`cmdstat_${name}`, `calls=${calls},${times},rejected_calls=${rejected},failed_calls=${failed}`]
  }))

const sections: Record<string, Section> = {
  Server: describeServer,
  Clients: ({ server }) => ({ connected_clients: server.clients.size, blocked_clients: server.blocked.size }),
  Memory: describeMemory,
  // Each write is on disk before its reply, and nothing is written in the background that a client could wait for.
  Persistence: () => ({ loading: 0, rdb_bgsave_in_progress: 0, aof_enabled: 1, aof_rewrite_in_progress: 0 }),
  Stats: describeStats,
  Replication: () => ({ role: "master", connected_slaves: 0 }),
  CPU: () => {
    const { system, user } = process.cpuUsage()
    return { used_cpu_sys: (system / 1e6).toFixed(6), used_cpu_user: (user / 1e6).toFixed(6) }
  },
  Commandstats: describeCommands,
  Cluster: () => ({ cluster_enabled: 0 }),
  Keyspace: ({ server }) =>
    Object.fromEntries(
      server.keyspace.databases.flatMap(({ index, table: { entries, expiring } }) =>
        entries.size === 0 ? [] : [[`db${index}`, `keys=${entries.size},expires=${expiring.size},avg_ttl=0`]]
      )
    )
}

export const info: Handler = (client, args) => {
  const wanted = new Set(args.length === 0 ? ["default"] : args.map((name) => name.toLowerCase()))
  const isWanted = (title: string): boolean =>
    [title.toLowerCase(), "all", "everything"].some((name) => wanted.has(name)) ||
    (wanted.has("default") && title !== "Commandstats")
  const lines = Object.entries(sections).flatMap(([title, describe]) =>
    isWanted(title) ? [`# ${title}`, ...Object.entries(describe(client)).map((field) => field.join(":")), ""] : []
  )
  return verbatim(lines.join("\r\n"))
}
