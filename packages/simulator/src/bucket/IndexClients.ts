/** Clients that change indexed records from one epoch to the next. I300 must hold in each, and in every restore. */
import { DistKv, type Entry, Op } from "@distkv/core"
import { Effect } from "effect"
import { type Audit, auditIndexes } from "../indexes/IndexAudit.ts"
import { root } from "../indexes/IndexModel.ts"
import { recordsPrefix, writeAtRandom } from "../indexes/IndexWrites.ts"
import { T } from "../replicas/ReplicaWorld.ts"
import type { BucketWorld } from "./BucketWorld.ts"

export class IndexClients {
  /** The audits that have found a ready index. */
  audits = 0
  private readonly world: BucketWorld
  private isOver = false

  constructor(world: BucketWorld) {
    this.world = world
    const { replicas } = world
    const random = replicas.world.random.fork("indexes")
    const repeat = () =>
      replicas.world.after(random.exponential(T / 4), () => {
        if (this.isOver) return
        const serving = replicas.all.filter(({ isPaused, services }) => services !== null && !isPaused)
        if (serving.length > 0) random.pick(serving).fork(random.chance(0.8) ? writeAtRandom(random, 2 * T) : this.read)
        repeat()
      })
    repeat()
  }

  private readonly read: Effect.Effect<unknown, never, DistKv> = DistKv.use((kv) =>
    Effect.match(kv.txn({ then: [Op.list({ prefix: root }), Op.list({ prefix: recordsPrefix })] }), {
      onFailure: () => undefined,
      onSuccess: ({ responses }) => this.check("a replica", responses.flatMap(({ entries }) => entries))
    })
  )

  check(where: string, entries: ReadonlyArray<Entry>): Audit {
    const audit = auditIndexes((prefix) => entries.filter(({ key }) => key.startsWith(prefix)))
    for (const problem of audit.problems) this.world.replicas.world.violate("I300", `in ${where}, ${problem}`)
    if (audit.indexes.some(({ state }) => state === "ready")) this.audits++
    return audit
  }

  /** Ends the calls. The last cluster must finish the fillings and drops that earlier ones have begun (I303). */
  end(): void {
    const { replicas } = this.world
    replicas.run(5 * T)
    this.isOver = true
    replicas.run(30 * T)
    const { entries } = replicas.call(replicas.all[0]!.id, (kv) => kv.list({ limit: 10_000, timeout: "30 seconds" }))
    const unfinished = this.check("the last cluster", entries).indexes.find(({ state }) => state !== "ready")
    if (unfinished !== undefined) replicas.world.violate("I303", `${JSON.stringify(unfinished)} is not finished`)
  }
}
