/** The metrics of a node that has a continuous backup. The cause of a problem is in its status. */
import type { Status } from "@distkv/core"
import type { Exposition } from "./Exposition.ts"

export const writeBackupMetrics = (out: Exposition, { backup }: Pick<Status, "backup">): void => {
  if (backup === undefined) return
  out.gauge(
    "backup_age_seconds",
    "For how long the oldest change that the bucket lacks has been waiting. Only the leader has it.",
    backup.ageMs === null ? null : backup.ageMs / 1000
  )
  out.gauge(
    "backup_problem",
    "1 while this node cannot use its bucket, or waits for something there. distkv status says why.",
    backup.problem === null ? 0 : 1
  )
}
