/**
 * A turn applies commands for only a few milliseconds, whatever the commands are: while a node applies, it neither
 * receives nor sends, and a leader that blocks for an election timeout is replaced. A single command is never split,
 * however long it takes.
 */
import type { NodeId, Outcome } from "@distkv/core"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

/** Time to apply a command on a normal machine, and additional time for each deleted entry, in milliseconds. */
const commandMs = 0.003
const deletedMs = 0.002

/** Maximum time for applying commands in one turn, without the longest command, in milliseconds. */
const turnMs = 10

/** Time to apply a command with this outcome on a normal machine, in milliseconds. */
export const applyingMs = (outcome: Outcome): number => {
  const looked = outcome._tag === "Deleted" ? outcome.deleted : outcome._tag === "TooManyEntries" ? outcome.limit : 0
  return commandMs + looked * deletedMs
}

export const shortTurns = (world: GlobalView): Invariant => {
  const turns = new Map<NodeId, { sum: number; longest: number }>()
  return {
    id: "I36",
    title: "turns are short",
    started: (node) => void turns.set(node.id, { sum: 0, longest: 0 }),
    applied: (node, _view, _entry, outcome) => {
      const turn = turns.get(node.id)!
      const ms = applyingMs(outcome) * world.world.slowness
      turn.sum += ms
      if (ms > turn.longest) turn.longest = ms
    },
    stepped: (node) => {
      const turn = turns.get(node.id)!
      const ms = turn.sum - turn.longest
      if (ms > turnMs) world.violate("I36", `${node.id} applies for ${ms.toFixed(0)} ms in one turn, and more`)
      turn.sum = 0
      turn.longest = 0
    }
  }
}
