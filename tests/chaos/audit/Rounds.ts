/**
 * Audits a run round by round, so that the memory of the harness and the size of the store do not grow with its length.
 *
 * After a round, the load stops and the round's history gets the full audit. Then its own keys are deleted, and the
 * history is dropped. The shared keys and one own key in a hundred stay, and every later round checks them again.
 */
import { until } from "@distkv/harness"
import type { Cluster } from "../cluster/Cluster.ts"
import { roundPrefix } from "../workloads/Protocol.ts"
import { audit, firstRevision } from "./Audit.ts"
import { checkBulk } from "./Bulk.ts"
import { type FinalState, readFinalState } from "./FinalState.ts"

/** The first key after those of the bulk values. */
const afterBulk = "bulk0"
const limitMs = 60_000

export class RoundAudit {
  private readonly cluster: Cluster
  private readonly bulk: { readonly keys: number; readonly bytes: number }
  private readonly settledWithinMs: number
  /** The state before the current round; undefined in the first. */
  private initial: Omit<FinalState, "at"> | undefined

  constructor(cluster: Cluster, bulk: RoundAudit["bulk"], settledWithinMs: number) {
    this.cluster = cluster
    this.bulk = bulk
    this.settledWithinMs = settledWithinMs
  }

  /** Audits the round that has just ended. The load must have stopped, and all nodes must run. */
  async check(): Promise<ReadonlyArray<string>> {
    const { bulk, cluster, settledWithinMs } = this
    const { calls, watchAudit } = cluster
    await until("no key outlives its lease", limitMs, async () => {
      const path = "/v1/kv?prefix=held%2F&keysOnly=true"
      const { entries } = await cluster.nodes[0]!.requestJson<{ entries: ReadonlyArray<unknown> }>("GET", path)
      return entries.length === 0 || undefined
    })
    const final = await readFinalState(cluster, afterBulk)
    await this.waitForWatchers(final.revision)
    const copies = await Promise.all(cluster.nodes.map((node) => checkBulk(node, bulk.keys, bulk.bytes)))
    const initial = this.initial ?? { revision: firstRevision + (copies[0]?.revisions ?? 0), entries: [] }
    const problems = [
      ...copies.flatMap((copy) => copy.problems),
      ...audit(calls, final, { settledWithinMs, initial, otherRevisions: watchAudit.leases.revisions }),
      ...watchAudit.check(calls),
      ...watchAudit.leases.check()
    ]
    this.initial = final
    return problems
  }

  /** Deletes the own keys of an audited round, and drops its history. */
  async discard(round: number): Promise<void> {
    const { cluster } = this
    const prefix = roundPrefix(round)
    const path = `/v1/kv?prefix=${encodeURIComponent(prefix)}&limit=1000`
    const revision = await until(`the keys of round ${round} are deleted`, 10 * limitMs, async () => {
      const reply = await cluster.nodes[0]!.requestJson<{ more: boolean; revision: string }>("DELETE", path)
      return reply.more ? undefined : Number(reply.revision)
    }, 0)
    await this.waitForWatchers(revision)
    // These are computed and not read, so that the next audit also checks the deletion.
    this.initial = { revision, entries: this.initial?.entries.filter(({ key }) => !key.startsWith(prefix)) ?? [] }
    cluster.calls.length = 0
    cluster.watchAudit.clear()
  }

  private async waitForWatchers(revision: number): Promise<void> {
    const { nodes, watchAudit } = this.cluster
    for (const { id } of nodes) {
      await until(
        `the watcher of ${id} sees revision ${revision}`,
        limitMs,
        () => watchAudit.lastRevision(id) >= revision || undefined
      )
    }
  }
}
