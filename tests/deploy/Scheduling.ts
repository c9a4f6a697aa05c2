/** The machines on which the real scheduler places the pods. */
import assert from "node:assert/strict"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import type { ControlPlane } from "./ControlPlane.ts"
import type { Pod } from "./Kubelet.ts"

export interface Machine {
  readonly gibibytes: number
  readonly zone?: string
}

const [large, small] = [{ gibibytes: 256 }, { gibibytes: 8 }]

/** Pods without rules would all go to the large machine. */
export const withoutZones: ReadonlyArray<Machine> = [large, small, small]

/** Pods that only avoid each other's machines would all go to the zone `a`. */
export const withZones: ReadonlyArray<Machine> = [
  ...[large, large, large].map((machine) => ({ ...machine, zone: "a" })),
  ...["b", "c"].map((zone) => ({ ...small, zone }))
]

export const createMachines = async (
  kubectl: ControlPlane["kubectl"],
  directory: string,
  machines: ReadonlyArray<Machine>
): Promise<void> => {
  const items = machines.map(({ gibibytes, zone }, i) => ({
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: `m${i}`, labels: { "kubernetes.io/hostname": `m${i}`, "topology.kubernetes.io/zone": zone } },
    status: { capacity: { cpu: gibibytes / 4, memory: `${gibibytes}Gi`, pods: 100 } }
  }))
  const file = join(directory, "machines.json")
  writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }))
  await kubectl("create", "--filename", file)
}

export const checkSpread = (pods: ReadonlyArray<Pod>): void =>
  assert.equal(new Set(pods.map(({ spec }) => spec.nodeName)).size, pods.length, "two pods share a machine")
