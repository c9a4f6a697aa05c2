/**
 * A leader logs each forwarded write once. The member sends the write again only if no log can contain it, so that a
 * slow leader or link does not get more work because it is slow.
 *
 * A member that receives a snapshot does not see its own entries, and may have to send another copy to get an answer.
 * Its first copy may still be on its way then.
 */
import { isMemberSession } from "@distkv/core"
import { commandKind, sequenceOf, sessionOf } from "@distkv/core/internal/simulator"
import type { GlobalView, NodeRecord } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

const nameOf = (record: Uint8Array): string => `${sessionOf(record)}:${sequenceOf(record)}`

export const loggedOnce = (world: GlobalView): Invariant => {
  /** The last term in which each command was logged, by its member's session and number. */
  let logged = new Map<string, number>()
  /** The senders of the writes that were forwarded, and not logged since. */
  const senders = new Map<string, NodeRecord>()
  /** Those of them whose sender has installed a snapshot meanwhile. Their next entry does not count. */
  const overtaken = new Set<string>()
  return {
    id: "I35",
    title: "a leader logs a forwarded write once",
    sent: (node, _to, message) => {
      if (message._tag === "ForwardRequest") senders.set(nameOf(message.record), node)
    },
    installed: (node) => {
      logged = new Map()
      for (const [name, sender] of senders) if (sender === node) overtaken.add(name)
    },
    appended: (node, view, entries) => {
      if (view.role !== "Leader") return
      for (const { index, kind, record } of entries) {
        const session = sessionOf(record)
        if (!isMemberSession(session) || kind === commandKind.Seal) continue
        const name = nameOf(record)
        senders.delete(name)
        if (overtaken.delete(name)) continue
        if (logged.get(name) === view.term) {
          world.violate("I35", `${node.id} logs ${name} once more at ${index} in term ${view.term}`)
        }
        logged.set(name, view.term)
      }
    }
  }
}
