/** Checks the bulk values on one node. */
import { Violation } from "@distkv/harness"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { bulkKey, bulkValue } from "../workloads/fill.ts"

/** The number of values that are read back and compared. */
const samples = 64

/**
 * Checks that the node has all keys, and compares a sample of the values. Also returns the number of revisions that
 * writing them used.
 */
export const checkBulk = async (node: ChaosNode, keys: number, bytes: number) => {
  const page = async (query: string) => {
    const { body, status } = await node.request("GET", `/v1/kv?consistency=stale&${query}`)
    if (status !== 200) throw new Violation(`the bulk keys cannot be listed: ${status} ${body}`)
    return JSON.parse(body) as {
      more: boolean
      entries: ReadonlyArray<{ key: string; value: string; version: number }>
    }
  }
  const problems: Array<string> = []
  let count = 0
  let revisions = 0
  for (let after = "", more = true; more;) {
    const found = await page(`prefix=bulk/&keysOnly=true&limit=10000&after=${encodeURIComponent(after)}`)
    count += found.entries.length
    for (const { version } of found.entries) revisions += version
    after = found.entries.at(-1)?.key ?? ""
    more = found.more
  }
  if (count !== keys) problems.push(`${node.id} has ${count} of ${keys} keys`)
  const sampled = Math.min(samples, keys)
  for (let sample = 0; sample < sampled; sample++) {
    const n = Math.floor(sample * keys / sampled)
    const { entries: [entry] } = await page(`prefix=${encodeURIComponent(bulkKey(n))}&limit=1`)
    if (entry === undefined || !Buffer.from(entry.value, "base64").equals(bulkValue(n, bytes))) {
      problems.push(`${node.id} has a wrong value for ${bulkKey(n)}`)
    }
  }
  return { problems, revisions }
}
