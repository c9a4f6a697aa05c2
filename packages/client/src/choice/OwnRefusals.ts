/** Counts the calls that this client has refused with `Overloaded`. No node knows of them, since they were not sent. */
import type { NodeMetrics } from "@distkv/core/internal/contract"

export class OwnRefusals {
  /** Shed calls, and those that have waited in the client until their deadline. */
  load = 0
  limit = 0

  addTo(metrics: NodeMetrics): NodeMetrics {
    const { limit, load } = this
    const { overloaded, overloadedBy: by } = metrics
    return {
      ...metrics,
      overloaded: overloaded + load + limit,
      ...by && { overloadedBy: { ...by, load: by.load + load, limit: by.limit + limit } }
    }
  }
}
