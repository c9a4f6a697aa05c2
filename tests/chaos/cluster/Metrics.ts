import type { ChaosNode } from "./ChaosNode.ts"

/** A node's metrics by name, without the prefix `distkv_`. */
export const readMetrics = async (node: ChaosNode): Promise<ReadonlyMap<string, number>> => {
  const { body, status } = await node.request("GET", "/metrics")
  if (status !== 200) throw new Error(`${node.id} returned no metrics: ${status}`)
  return new Map(
    body.split("\n").flatMap((line) => {
      const [, name, value] = /^distkv_(\S+) (\S+)$/.exec(line) ?? []
      return name === undefined ? [] : [[name, Number(value)] as const]
    })
  )
}
