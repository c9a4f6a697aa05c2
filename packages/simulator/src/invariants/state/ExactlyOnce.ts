/**
 * A command of a session takes effect at most once. Every later copy returns the first result, or reports that it is no
 * longer remembered (thesis §6.3). A command that was sealed or forgotten is never executed. The entry
 * in a result is repeated as long as the node can read it.
 */
import type { Entry } from "@distkv/core"
import {
  answersFromPast,
  decodeCommand,
  entryIn,
  isLostAnswer,
  sequenceOf,
  sessionOf,
  type StateMachine
} from "@distkv/core/internal/simulator"
import { StoreMoments } from "../../clients/StoreMoments.ts"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"
import { isRefusedBySession } from "./AppliedHistory.ts"
import { outcomeText } from "./StateMachineSafety.ts"

export const exactlyOnce = (world: GlobalView): Invariant => {
  /** The first result for each session and sequence, with the index of its entry. */
  const first = new Map<string, { readonly index: number; readonly text: string; readonly entry: Entry | null }>()
  const model = new StoreMoments(world.applied.commands)
  const isInPast = ({ membership, readableFrom }: StateMachine, { key, modRevision }: Entry): boolean => {
    model.goOn()
    return answersFromPast(membership) &&
      model.moments[readableFrom]?.entries.get(key)?.modRevision === modRevision
  }
  return {
    id: "I17",
    title: "a command of a session takes effect once",
    applied: (node, view, entry, outcome) => {
      const session = sessionOf(entry.record)
      if (session === 0) return
      const name = `${session}:${sequenceOf(entry.record)}`
      const known = first.get(name)
      const isSeal = decodeCommand(entry.record)._tag === "Seal"
      const text = outcomeText(outcome)
      if (known === undefined) {
        if (outcome._tag !== "SequenceReused") first.set(name, { index: entry.index, text, entry: entryIn(outcome) })
        return
      }
      // A restarted node applies some entries again.
      if (entry.index <= known.index) return
      const isLostEarly = isLostAnswer(outcome) && known.entry !== null && isInPast(view.machine, known.entry)
      if (isRefusedBySession(outcome) && !isLostEarly) return
      const isSame = isSeal
        ? text.split(" ").slice(0, 2).join() === known.text.split(" ").slice(0, 2).join()
        : text === known.text
      if (isSame) return
      world.violate(
        "I17",
        `${node.id} answers "${text}" to ${name} at ${entry.index}, and "${known.text}" at ${known.index}`
      )
    }
  }
}
