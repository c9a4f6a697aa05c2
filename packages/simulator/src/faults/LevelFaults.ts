/**
 * Upgrades older members and rolls them back, and tries to finish the upgrade in between. If the level rose too
 * early, an older member would stop itself, which is a violation (I140).
 */
import { ownLevel } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import { finishUpgrade, nextLevel } from "../world/Levels.ts"
import { FaultMaker } from "./FaultMaker.ts"

export class LevelFaults<App> extends FaultMaker<App> {
  /** A request to finish may take effect at any later time, so no member is rolled back after the first. */
  private hasAsked = false

  /** Takes several steps, because an upgrade needs many, and a run has few faults of one class. */
  readonly act = (): boolean => {
    for (let i = 0; i < 3; i++) {
      this.adversary.later(this.random.between(0, 6) * this.electionTimeoutMs, () => void this.step())
    }
    return this.step()
  }

  private step(): boolean {
    const { adversary, cluster, random } = this
    const { levels } = cluster.network
    const members = cluster.ids.filter((id) => cluster.isMember(id))
    if (members.length === 0) return false
    if (levels.common < nextLevel) {
      // From now on, nodes that join are new.
      levels.set(nextLevel)
      return this.change(ownLevel, random.shuffle(members).slice(0, random.int(1, members.length)))
    }
    const older = cluster.ids.filter((id) => levels.of(id) < nextLevel)
    if (!this.hasAsked && random.chance(0.2)) return this.change(ownLevel, [random.pick(members)])
    // A removed member still gets entries for a while, and would rightly stop at that of the finish.
    const mayAsk = older.length === 0 || !adversary.plan.classes.has("remove")
    if (older.length > 0 && (!mayAsk || random.chance(0.35))) return this.change(nextLevel, [random.pick(older)])
    const node = adversary.anyNode()
    if (levels.of(node.id) < nextLevel) return false
    this.hasAsked = true
    adversary.note(`${node.id} is asked to finish the upgrade`)
    const { coverage } = cluster.view
    return node.fork(Effect.match(finishUpgrade, {
      onSuccess: () => coverage.happened("upgrade finished"),
      onFailure: ({ _tag }) => void (_tag === "InvalidRequest" && coverage.happened("upgrade not finished"))
    })) !== null
  }

  private change(level: number, ids: ReadonlyArray<string>): boolean {
    this.cluster.network.levels.set(level, ids)
    this.adversary.note(`level ${level} for ${ids.join(", ") || "no member"}`)
    return true
  }
}
