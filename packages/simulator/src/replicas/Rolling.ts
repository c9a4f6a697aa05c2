/** A rolling update of replicas without lasting disks, by an orchestrator that waits for readiness and nothing else. */
import { mostSilentLearners } from "@distkv/core/internal/simulator"
import { ReplicaWorld, T } from "./ReplicaWorld.ts"
import { Writer } from "./Writer.ts"

export interface Replacement {
  readonly order: "stop first" | "start first"
  readonly stop: "close" | "kill"
}

/** Replaces the oldest replica by one with an empty disk and a new address. */
export const replaceOldest = (replicas: ReplicaWorld, { order, stop }: Replacement): void => {
  const { id } = replicas.all[0]!
  const end = () => {
    if (stop === "close") replicas.close(id)
    replicas.lose(id)
  }
  if (order === "stop first") end()
  const fresh = replicas.add()[0]!
  replicas.until(`the readiness of ${fresh.id} (I68)`, () => replicas.isReady(fresh.id), 30 * T)
  if (order === "start first") end()
}

export interface ReplacementReport {
  readonly mostMembers: number
  readonly tombstones: number
  readonly acknowledged: number
  readonly longestGapMs: number
  readonly simulatedMs: number
}

/** Replaces three replicas so often, in random ways. `told` is called after each replacement. */
export const simulateReplacements = (
  count: number,
  seed = 1,
  told: (done: number) => void = () => {}
): ReplacementReport => {
  const settings = { replaceAfter: 3 * T, limits: { logEntries: 4, historyRevisions: 64 } }
  const replicas = new ReplicaWorld({ seed, settings, checksRaft: count <= 200 })
  const random = replicas.world.random.fork("replacements")
  replicas.add(3)
  replicas.awaitWhole()
  // Each new replica copies all keys, so a long run has few of them.
  const writer = new Writer(replicas, Math.max(T / 10, count * 5))
  let order: Replacement["order"] = "stop first"
  for (let done = 1; done <= count; done++) {
    if (random.chance(0.1)) {
      // The next update begins once this one has ended. Otherwise two replicas would be stopped at once.
      replicas.awaitWhole()
      order = order === "stop first" ? "start first" : "stop first"
    }
    replaceOldest(replicas, { order, stop: random.chance(0.1) ? "kill" : "close" })
    // Beside those that run, a few have not been silent for long enough yet.
    const { mostMembers } = replicas.view
    if (mostMembers > 4 + mostSilentLearners + 4) replicas.world.violate("I64", `there are ${mostMembers} members`)
    told(done)
  }
  replicas.awaitWhole()
  writer.verify()
  return {
    mostMembers: replicas.view.mostMembers,
    tombstones: replicas.leader?.membership.tombstones.length ?? 0,
    acknowledged: writer.acknowledged.length,
    longestGapMs: writer.longestGapMs,
    simulatedMs: replicas.now
  }
}
