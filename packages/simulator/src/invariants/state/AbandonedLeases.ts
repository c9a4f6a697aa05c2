/**
 * I261: a lease that no keep-alive reaches ends within about two ttls of time with a leader, whoever that is.
 *
 * Only time in which a leader has provably worked counts: the short gaps between the entries that it has committed.
 * Those that a successor commits prove no quorum, and without one no lease may end. Each term gets a little time free,
 * for the heartbeats that begin and end the count.
 */
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

/** One ttl under the leader that heard the last keep-alive, and one under later ones, who log an eighth too late. */
const allowedTtls = 2.25
/** In election timeouts: the longest gap that counts, the free time of each term, and the time for the end itself. */
const timeouts = { gap: 1 / 4, free: 1 / 2, ending: 2 }

interface Term {
  lastAt: number
  workedMs: number
  /** The value of `workedMs` at each entry that is not applied yet. */
  readonly workedAt: Map<number, number>
}

export const abandonedLeases = (view: GlobalView): Invariant => {
  const { leases: ledger, world } = view
  const terms = new Map<number, Term>()
  /** The time with a leader: of all earlier terms, and of the one that is being applied. */
  const served = { before: 0, term: 0, ms: 0 }
  /** For each lease: when it was last new or asked for, by the world's time and by the time with a leader. */
  const quietSince = new Map<number, { readonly at: number; readonly servedMs: number }>()
  let seen = 0

  const check = (id: number, ttl: number, servedMs: number): void => {
    const [since, askedUntil] = [quietSince.get(id), ledger.askedUntil.get(id)]
    if (askedUntil === undefined) return
    if (since === undefined || Math.max(askedUntil, ledger.arrivedAt.get(id) ?? 0) >= since.at) {
      return void quietSince.set(id, { at: world.now, servedMs })
    }
    const quietMs = servedMs - since.servedMs
    if (quietMs <= allowedTtls * ledger.longest(ttl) + timeouts.ending * ledger.electionTimeoutMs) return
    view.violate("I261", `lease ${id} of ${ttl} ms is still there after ${quietMs.toFixed(0)} ms with a leader`)
  }

  return {
    id: "I261",
    title: "abandoned leases end however often the leader changes",
    appended: (_node, { role, term }, entries) => {
      const own = role === "Leader" ? terms.get(term) : undefined
      if (own === undefined || ledger.askedUntil.size === 0) return
      own.workedMs += Math.min(world.now - own.lastAt, timeouts.gap * ledger.electionTimeoutMs)
      own.lastAt = world.now
      own.workedAt.set(entries[0]!.index, own.workedMs)
    },
    applied: (_node, { machine, role, term }, entry) => {
      if (role === "Leader" && entry.term === term && !terms.has(term)) {
        terms.set(term, { lastAt: world.now, workedMs: 0, workedAt: new Map() })
      }
      if (entry.index <= seen) return
      seen = entry.index
      const { workedAt } = terms.get(entry.term) ?? {}
      const workedMs = workedAt?.get(entry.index)
      if (workedMs === undefined) return
      workedAt!.delete(entry.index)
      if (entry.term !== term) return
      if (entry.term !== served.term) Object.assign(served, { before: served.before + served.ms, term: entry.term })
      served.ms = Math.max(0, workedMs - timeouts.free * ledger.electionTimeoutMs)
      for (const { id, ttl } of machine.leases.values()) check(id, ttl, served.before + served.ms)
    }
  }
}
