/** The Prometheus metrics of running nodes. */
import type { Servers } from "./Servers.ts"

/** A node's metrics by name, without the prefix `distkv_`. */
const readMetrics = async (address: string): Promise<ReadonlyMap<string, number>> => {
  const text = await (await fetch(`http://${address}/metrics`)).text()
  return new Map([...text.matchAll(/^distkv_(\S+) (\S+)$/gm)].map(([, name = "", value]) => [name, Number(value)]))
}

/** Reads the leader's metrics once, and returns a look-up that throws if a metric is missing. */
export const readGauges = async (cluster: Servers): Promise<(name: string) => number> => {
  const metrics = await readMetrics(cluster.addresses("leader")[0] ?? "")
  return (name) => {
    const value = metrics.get(name)
    if (value === undefined) throw new Error(`/metrics has no distkv_${name}`)
    return value
  }
}
