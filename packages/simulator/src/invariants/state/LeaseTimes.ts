/**
 * I39: no lease, and no key with a time to live, ends before its time by the clock of the client that holds it,
 * whatever happens to leaders meanwhile.
 */
import { type Command, commandKind } from "@distkv/core/internal/simulator"
import { StoreMoments } from "../../clients/StoreMoments.ts"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

export const leaseTimes = (view: GlobalView): Invariant => {
  const { applied, coverage, leases, world } = view
  const model = new StoreMoments(applied.commands)
  /** When the entry at this term and index was first logged. */
  const loggedAt = new Map<string, number>()
  let seen = 0

  const checkKeys = (revision: number, at: number): void => {
    const [before, after] = [model.moments[revision - 1]!, model.moments[revision]!]
    for (const [key, { value }] of before.entries) {
      if (after.entries.has(key)) continue
      coverage.happened("timed key ended")
      const promise = leases.promises.get(value)
      if (promise !== undefined && leases.isKeyEarly(promise, at)) {
        const { sentAt, ttl } = promise
        view.violate("I39", `${key}=${value} of ${sentAt.toFixed(0)} for ${ttl} ms ended at ${at.toFixed(0)}`)
      }
    }
  }

  const check = (command: Command, isChange: boolean, revision: number, at: number): void => {
    if (command._tag === "AdvanceClock" && isChange) checkKeys(revision, at)
    if (command._tag !== "EndLease" || !command.expired) return
    coverage.happened("lease ended")
    leases.endedAt.set(command.lease, at)
    const promise = leases.promises.get(command.lease)
    if (promise === undefined || !leases.isEarly(promise, at)) return
    view.violate("I39", `lease ${command.lease} ended early, at ${at.toFixed(0)}`)
  }

  return {
    id: "I39",
    title: "no lease or timed key ends early",
    elected: () => void leases.elections++,
    stepped: ({ id }) => leases.noteTurn(id),
    appended: (_node, _view, entries) => {
      for (const { index, kind, term } of entries) {
        const place = `${term}:${index}`
        const isEnd = kind === commandKind.EndLease || kind === commandKind.AdvanceClock
        if (isEnd && !loggedAt.has(place)) loggedAt.set(place, world.now)
      }
    },
    applied: (_node, _view, entry, outcome) => {
      if (entry.index <= seen || (entry.kind !== commandKind.EndLease && entry.kind !== commandKind.AdvanceClock)) {
        return
      }
      seen = entry.index
      model.goOn()
      const made = applied.commands[entry.index - 1]
      const at = loggedAt.get(`${entry.term}:${entry.index}`)
      if (made === undefined || at === undefined || outcome._tag !== "Deleted") return
      check(made.command, outcome.deleted > 0, outcome.revision, at)
    }
  }
}
