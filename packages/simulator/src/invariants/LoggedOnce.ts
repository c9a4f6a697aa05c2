/**
 * A leader logs each forwarded write once. The member sends the write again only if no log can contain it, so that a
 * slow leader or link does not get more work because it is slow.
 *
 * A member that receives a snapshot does not see its own entries, and may have to send another copy to get an answer.
 */
import { isMemberSession } from "@distkv/core"
import { commandKind, sequenceOf, sessionOf } from "@distkv/core/internal/simulator"
import type { GlobalView } from "./GlobalView.ts"
import type { Invariant } from "./Invariant.ts"

export const loggedOnce = (world: GlobalView): Invariant => {
  /** The last term in which each command was logged, by its member's session and number. */
  let logged = new Map<string, number>()
  return {
    id: "I35",
    title: "a leader logs a forwarded write once",
    installed: () => void (logged = new Map()),
    appended: (node, view, entries) => {
      if (view.role !== "Leader") return
      for (const { index, kind, record } of entries) {
        const session = sessionOf(record)
        if (!isMemberSession(session) || kind === commandKind.Seal) continue
        const name = `${session}:${sequenceOf(record)}`
        if (logged.get(name) === view.term) {
          world.violate("I35", `${node.id} logs ${name} once more at ${index} in term ${view.term}`)
        }
        logged.set(name, view.term)
      }
    }
  }
}
