/** The events of a revision are all changes of its command, each once, in the order of its operations. */
import type { Key, NodeId, Revision } from "@distkv/core"
import { StoreMoments } from "../../clients/StoreMoments.ts"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"
import { textOf } from "./AppliedHistory.ts"

export const wholeRevisions = (world: GlobalView): Invariant => {
  const model = new StoreMoments(world.applied.commands)
  const random = world.world.random.fork("I46")
  /** The last revision that was checked on each node. */
  const checked = new Map<NodeId, number>()
  return {
    id: "I46",
    title: "events of a revision are whole and in order",
    started: ({ id }) => void checked.delete(id),
    stepped: ({ disk, id }, { machine }) => {
      const { hasPast, isReplacing, readableFrom, revision } = machine
      const last = checked.get(id) ?? revision
      checked.set(id, revision)
      if (!hasPast || isReplacing || disk.state.isRotten || last === revision) return
      model.goOn()
      // A snapshot may have brought thousands of revisions at once.
      for (let at = Math.max(last, readableFrom, revision - 20) + 1; at <= revision; at++) {
        const moment = model.moments[at]
        if (moment?.made?.command._tag.endsWith("Txn") !== true) continue
        const found = [...model.sampleKeys(at, random)].flatMap((key) => {
          const event = machine.eventAt(at as Revision, key as Key)
          return event === undefined ? [] : [event]
        })
        const text = found.sort((a, b) => a.position - b.position)
          .map(({ entry, key, position }) => `${position} ${key}=${entry === null ? "none" : textOf(entry.value)}`)
        const expected = moment.changed.map((key, i) => `${i} ${key}=${moment.entries.get(key)?.value ?? "none"}`)
        if (text.join() !== expected.join()) {
          world.violate("I46", `${id} has the events ${text.join(", ")} at ${at}, not ${expected.join(", ")}`)
        }
      }
    }
  }
}
