/** Locks, elections, and the leases behind them. */
import type { VNode } from "preact"
import { LeaseTable } from "./LeaseTable.tsx"
import { QueueTable } from "./QueueTable.tsx"

export const LocksView = (): VNode => (
  <div class="stack locks">
    <h1 class="unseen">Locks and leases</h1>
    <QueueTable kind="lock" />
    <QueueTable kind="election" />
    <LeaseTable />
  </div>
)
