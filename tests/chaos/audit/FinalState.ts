/** Reads the store after the load has stopped, and checks that all nodes agree on it. */
import { nowMicros, until, Violation } from "@distkv/harness"
import type { ShownEntry } from "@distkv/simulator/internal"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import type { Cluster } from "../cluster/Cluster.ts"

export interface FinalEntry extends ShownEntry {
  readonly key: string
  readonly version: number
}

export interface FinalState {
  readonly revision: number
  readonly entries: ReadonlyArray<FinalEntry>
  /** The time at which the read began, in monotonic microseconds. */
  readonly at: number
}

interface ListJson {
  readonly revision: string
  readonly more: boolean
  readonly entries: ReadonlyArray<{ key: string; value: string; modRevision: string; version: number }>
}

/** Lists the keys from `first` on. Each page is a read of its own, so no write may run meanwhile. */
const readAll = async (node: ChaosNode, consistency: "linearizable" | "stale", first: string): Promise<FinalState> => {
  const at = nowMicros()
  const entries: Array<FinalEntry> = []
  let after = ""
  while (true) {
    const from = (first === "" ? "" : `&from=${encodeURIComponent(first)}`) +
      (after === "" ? "" : `&after=${encodeURIComponent(after)}`)
    const page = await node.requestJson<ListJson>("GET", `/v1/kv?limit=5000&consistency=${consistency}${from}`)
    for (const { key, modRevision, value, version } of page.entries) {
      const text = Buffer.from(value, "base64").toString("utf8")
      entries.push({ key, value: text, modRevision: Number(modRevision), version })
    }
    const last = page.entries.at(-1)
    if (!page.more || last === undefined) return { revision: Number(page.revision), entries, at }
    after = last.key
  }
}

export const isSameEntry = (a: FinalEntry | undefined, b: FinalEntry | undefined): boolean =>
  a?.key === b?.key && a?.value === b?.value && a?.modRevision === b?.modRevision && a?.version === b?.version

/** Describes the first difference; undefined if there is none. */
export const findDifference = (own: FinalState, expected: FinalState): string | undefined => {
  if (own.revision !== expected.revision) return `revision ${own.revision} instead of ${expected.revision}`
  for (let i = 0; i < Math.max(own.entries.length, expected.entries.length); i++) {
    const [a, b] = [own.entries[i], expected.entries[i]]
    if (!isSameEntry(a, b)) return `${JSON.stringify(a ?? null)} instead of ${JSON.stringify(b ?? null)}`
  }
  return undefined
}

/** Reads the keys from `first` on through one node, and waits until the local state of every node is the same. */
export const readFinalState = async (cluster: Cluster, first = ""): Promise<FinalState> => {
  const final = await until("the store can be read", 60_000, () => readAll(cluster.nodes[0]!, "linearizable", first))
  for (const node of cluster.nodes) {
    await until(`${node.id} reaches revision ${final.revision}`, 60_000, async () => {
      // A node that is still catching up would return pages of different revisions.
      const { revision } = await node.requestJson<ListJson>("GET", "/v1/kv?limit=1&keysOnly=true&consistency=stale")
      if (Number(revision) < final.revision) return undefined
      const difference = findDifference(await readAll(node, "stale", first), final)
      if (difference !== undefined) throw new Violation(`${node.id} differs from the other nodes: ${difference}`)
      return true
    })
  }
  return final
}
