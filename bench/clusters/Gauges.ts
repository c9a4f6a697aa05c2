/** The metrics of a running cluster's leader. */
import type { Servers } from "./Servers.ts"

/** Reads them once. The result finds a metric without labels by its name after `distkv_`. */
export const gaugesOf = async (cluster: Servers): Promise<(name: string) => number> => {
  const text = await (await fetch(`http://${cluster.addresses("leader")[0]}/metrics`)).text()
  return (name) => {
    const found = new RegExp(`^distkv_${name} (\\S+)$`, "m").exec(text)
    if (found === null) throw new Error(`/metrics has no distkv_${name}`)
    return Number(found[1])
  }
}
