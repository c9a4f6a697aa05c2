/** Checks that a run covered its faults. A fault without effect tests nothing, however often it is drawn. */
import type { Fault, FaultContext } from "./Fault.ts"

/** After this many faults per kind, every kind must have been drawn. Half of all draws prefer a new kind. */
const perKind = 6
/** After this many draws, a fault must have had an effect. */
const minDraws = 3

/** The faults that this run cannot inject, with the reasons. */
export const listUnsupported = (context: FaultContext, among: ReadonlyArray<Fault>): ReadonlyArray<string> =>
  among.filter((fault) => fault.weight(context) === 0).map(({ name, needs }) =>
    `${name}: ${needs ?? "this machine does not support it"}`
  )

/** The number of injections of these faults. */
export const countFaults = ({ tally }: FaultContext, among: ReadonlyArray<Fault>): number =>
  among.reduce((sum, { name }) => sum + tally.of(name), 0)

/** The gaps in the coverage. A short run has none. */
export const findUncovered = (context: FaultContext, among: ReadonlyArray<Fault>): ReadonlyArray<string> => {
  const { tally } = context
  const possible = among.filter((fault) => fault.weight(context) > 0)
  const total = countFaults(context, possible)
  return possible.flatMap(({ effect, name }) => {
    const drawn = tally.of(name)
    if (drawn === 0) return total < perKind * possible.length ? [] : [`"${name}" was never drawn among ${total} faults`]
    if (effect === undefined || drawn < minDraws || tally.of(effect) > 0) return []
    return [`"${name}" had no effect in ${drawn} attempts: no ${effect}`]
  })
}
