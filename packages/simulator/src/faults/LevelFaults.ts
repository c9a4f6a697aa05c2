/**
 * Upgrades older members and rolls them back, and tries to finish the upgrade in between. If the level rose too
 * early, an older member would stop itself, which is a violation (I140).
 */
import { ownLevel } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import { finishUpgrade, readProgramLevel, setLevel } from "../world/Levels.ts"
import { FaultMaker } from "./FaultMaker.ts"

export class LevelFaults<App> extends FaultMaker<App> {
  /** A request to finish may take effect at any later time, so no member is rolled back after the first. */
  private hasAsked = false
  /** The level at which the run began. */
  private olderLevel = 1

  /** Takes several steps, because an upgrade needs many, and a run has few faults of one class. */
  readonly act = (): boolean => {
    for (let i = 0; i < 3; i++) {
      this.adversary.later(this.random.between(0, 6) * this.electionTimeoutMs, () => void this.step())
    }
    return this.step()
  }

  private step(): boolean {
    const { adversary, cluster, random } = this
    const members = cluster.ids.filter((id) => cluster.isMember(id))
    if (members.length === 0) return false
    if (readProgramLevel(cluster) < ownLevel) {
      this.olderLevel = readProgramLevel(cluster)
      // From now on, nodes that join are new.
      setLevel(cluster, ownLevel)
      return this.change(this.olderLevel, random.shuffle(members).slice(0, random.int(1, members.length)))
    }
    const older = cluster.ids.filter((id) => readProgramLevel(cluster, id) < ownLevel)
    if (!this.hasAsked && random.chance(0.2)) return this.change(this.olderLevel, [random.pick(members)])
    // A removed member still gets entries for a while, and would rightly stop at that of the finish.
    const mayAsk = older.length === 0 || !adversary.plan.classes.has("remove")
    if (older.length > 0 && (!mayAsk || random.chance(0.35))) return this.change(ownLevel, [random.pick(older)])
    const node = adversary.anyNode()
    if (readProgramLevel(cluster, node.id) < ownLevel) return false
    this.hasAsked = true
    adversary.note(`${node.id} is asked to finish the upgrade`)
    const { coverage } = cluster.view
    return node.fork(Effect.match(finishUpgrade, {
      onSuccess: () => coverage.happened("upgrade finished"),
      onFailure: ({ _tag }) => void (_tag === "InvalidRequest" && coverage.happened("upgrade not finished"))
    })) !== null
  }

  private change(level: number, ids: ReadonlyArray<string>): boolean {
    setLevel(this.cluster, level, ids)
    this.adversary.note(`level ${level} for ${ids.join(", ") || "no member"}`)
    return true
  }
}
