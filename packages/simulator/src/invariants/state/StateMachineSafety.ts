/**
 * No two nodes apply different commands at the same index, and all get the same result (paper figure 3: State Machine
 * Safety; revisions depend on the log alone). Each run applies only committed entries, in order and without gaps.
 */
import type { NodeId, Outcome } from "@distkv/core"
import { entryIn, getU32, isLostAnswer, numberIn } from "@distkv/core/internal/simulator"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

const entryText = (entry: { readonly modRevision: number; readonly version: number } | null): string =>
  entry === null ? "-" : `${entry.modRevision}/${entry.version}`

/** Returns the same text for equal outcomes. */
export const outcomeText = (outcome: Outcome): string => {
  const created = outcome._tag === "Put" && outcome.created ? " created" : ""
  return `${outcome._tag} ${outcome.revision}${created} ${numberIn(outcome)} ${entryText(entryIn(outcome))}`
}

export const stateMachineSafety = (world: GlobalView): Invariant => {
  const first: Array<{ readonly checksum: number; readonly outcome: string; readonly node: NodeId }> = []
  const next = new Map<NodeId, number>()
  return {
    id: "I5",
    title: "state-machine safety",
    started: (node) => void next.delete(node.id),
    installed: (node, last) => void next.set(node.id, last.index + 1),
    applied: (node, view, entry, outcome) => {
      const expected = next.get(node.id)
      next.set(node.id, entry.index + 1)
      if (expected !== undefined && entry.index !== expected) {
        world.violate("I5", `${node.id} applies ${entry.index}, but ${expected} is next`)
      }
      if (entry.index > view.commit) {
        world.violate("I5", `${node.id} applies ${entry.index}, but only ${view.commit} are committed`)
      }
      // A node that lacks a part of the past may be unable to repeat an answer that others can.
      if (isLostAnswer(outcome) && view.machine.readableFrom > view.machine.counters.compactRevision) return
      const checksum = getU32(entry.record, 0)
      const text = outcomeText(outcome)
      const known = first[entry.index - 1]
      if (known === undefined) first[entry.index - 1] = { checksum, outcome: text, node: node.id }
      else if (known.checksum !== checksum) {
        world.violate("I5", `${node.id} applies another entry at ${entry.index} than ${known.node}`)
      } else if (known.outcome !== text) {
        world.violate("I5", `at ${entry.index} ${node.id} gets "${text}", but ${known.node} got "${known.outcome}"`)
      }
    }
  }
}
