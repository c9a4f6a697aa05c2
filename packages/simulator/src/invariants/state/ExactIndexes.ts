/**
 * I300: after every command, a ready index has exactly the entries of its records.
 * I301: no write adds a duplicate to a ready unique index.
 *
 * The first node that applies a command is checked, and each node after a start or a snapshot. The digests of I25 cover
 * the others.
 */
import type { NodeId } from "@distkv/core"
import { commandKind, type StateMachine } from "@distkv/core/internal/simulator"
import { type Audit, auditIndexes, findNewDuplicates } from "../../indexes/IndexAudit.ts"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

/** A store with more keys than these is checked less often. */
const manyKeys = 500

export const auditMachine = (machine: StateMachine): Audit =>
  auditIndexes((prefix) => [...machine.scan({ prefix, from: null, to: null, reverse: false, keysOnly: false })])

export const exactIndexes = (world: GlobalView): Invariant => {
  const random = world.world.random.fork("I300")
  const unchecked = new Set<NodeId>()
  let last: { readonly audit: Audit; readonly revision: number } | null = null
  let seen = 0
  let level: number | undefined
  const check = (id: NodeId, machine: StateMachine): Audit => {
    const audit = auditMachine(machine)
    for (const problem of audit.problems) world.violate("I300", `on ${id} at ${machine.revision}, ${problem}`)
    return audit
  }
  return {
    id: "I300",
    title: "indexes have exactly the entries of their records",
    started: ({ id }) => void unchecked.add(id),
    installed: ({ id }) => void unchecked.add(id),
    stepped: ({ disk, id }, { machine }) => {
      if (last !== null && !machine.isReplacing && !disk.state.isRotten && unchecked.delete(id)) check(id, machine)
    },
    applied: ({ disk, id }, { machine }, { index, kind }, outcome) => {
      if (index <= seen) return
      seen = index
      if (outcome._tag === "IndexRefused") world.coverage.happened(`index refuses: ${outcome.flaw}`)
      if (kind === commandKind.DeclareIndex && outcome._tag === "TooManyEntries") {
        world.coverage.happened(`limit of ${outcome.limit} indexes`)
      }
      if (kind === commandKind.Configure && level === 5 && machine.membership.level! > 5 && last !== null) {
        world.coverage.happened("indexes rise from level 5")
      }
      level = machine.membership.level
      if (kind === commandKind.AdvanceIndex) world.coverage.happened("step of an index")
      if ((last === null && kind !== commandKind.DeclareIndex) || last?.revision === machine.revision) return
      if (disk.state.isRotten || (last !== null && !random.chance(manyKeys / machine.counters.keys))) return
      const audit = check(id, machine)
      // Across several commands, a duplicate cannot appear either.
      for (const problem of last === null ? [] : findNewDuplicates(last.audit, audit)) world.violate("I301", problem)
      last = { audit, revision: machine.revision }
    }
  }
}
