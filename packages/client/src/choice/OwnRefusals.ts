/** Counts the calls that this client has refused with `Overloaded`. No node knows of them, since they were not sent. */
import type { NodeMetrics } from "@distkv/core/internal/contract"

export class OwnRefusals {
  /** Shed calls and locks. */
  load = 0
  /** Calls that have waited in the client until their deadline. */
  limit = 0

  addTo<Metrics extends NodeMetrics>(metrics: Metrics): Metrics {
    const { limit, load } = this
    const { overloaded, overloadedBy: by } = metrics
    return {
      ...metrics,
      overloaded: overloaded + load + limit,
      ...by && { overloadedBy: { ...by, load: by.load + load, limit: by.limit + limit } }
    }
  }
}
