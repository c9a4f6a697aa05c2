/**
 * I28: the resources that a node holds for callers and peers are bounded, and return to zero when the node is idle.
 * Otherwise a leaking counter would finally reject all requests.
 */
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"

/** The limits may be exceeded by one entry or append of the maximum size, because one is always accepted. */
const slackBytes = 3 * 1024 * 1024

/** Checked only every so many steps, because it takes longer than a step. */
const everySteps = 16

/** The calls that keep or end leases may exceed a limit by a quarter. */
const withReserve = (limit: number): number => Math.ceil(1.25 * limit)

export const bounded = (view: GlobalView, steps = { taken: 0 }): Invariant => ({
  id: "I28",
  title: "resources held for callers and peers are bounded",
  stepped: ({ id }, { held, limits, pending, progress }) => {
    if (++steps.taken % everySteps !== 0) return
    const peers = progress?.size ?? 0
    const { "bytes on their way": onTheirWay = 0, "uncommitted bytes": uncommitted = 0, ...counts } = held()
    const bounds: ReadonlyArray<readonly [what: string, held: number, most: number]> = [
      // The limit for local callers, plus forwarded writes up to twice the limit.
      ["writes", pending.writes, withReserve(limits.pendingWrites) + 2 * limits.pendingWrites + 1],
      ["reads", pending.reads, withReserve(limits.pendingReads)],
      ["callers' writes", counts["callers' writes"] ?? 0, withReserve(limits.pendingWrites)],
      ["uncommitted bytes", uncommitted, limits.uncommittedBytes + slackBytes],
      ["bytes on their way", onTheirWay, peers * (limits.inflightBytes + slackBytes)]
    ]
    for (const [what, held, most] of bounds) {
      if (held > most) view.violate("I28", `${id} holds ${held} ${what}, at most ${most} may be`)
      if (held < 0) view.violate("I28", `${id} counts ${held} ${what}`)
    }
  }
})

/**
 * The resources that idle running nodes still hold. Appends to a stopped member remain in flight, within its window.
 */
export const leftovers = (view: GlobalView): ReadonlyArray<string> => {
  const up = [...view.nodes.values()].filter((node) => node.isUp)
  const isWhole = [...view.members].every((id) => view.node(id).isUp)
  return up.flatMap(({ held, id }) =>
    Object.entries(held()).filter(([what, count]) => count !== 0 && (isWhole || what !== "bytes on their way")).map((
      [what, count]
    ) => `${id} still holds ${count} ${what}`)
  )
}
