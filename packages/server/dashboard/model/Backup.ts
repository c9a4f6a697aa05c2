/** Finds what is wrong with the continuous backup. */
import { bad, type Finding, warn } from "./Finding.ts"
import { duration } from "./Format.ts"
import type { Cluster } from "./Wire.ts"

/** The leader uploads every second. */
const lateMs = 10_000

export function* findBackupTrouble({ backup, nodeId, ready }: Cluster): Generator<Finding> {
  if (backup === undefined) return
  const { ageMs, problem, url } = backup
  if (ready.bucket === false) {
    yield bad(`Writes fail, since ${url} cannot be written`, `Check it, and the network from ${nodeId} to it.`, problem)
  } else if (ageMs !== null && ageMs >= lateMs) {
    const remedy = `The bucket lacks the newer writes. Check it, and the network from ${nodeId} to it.`
    yield warn(`The backup in ${url} is ${duration(ageMs)} behind`, remedy, problem)
  } else if (problem !== null) yield warn(`${nodeId} has a problem with the backup in ${url}`, "", problem)
}
