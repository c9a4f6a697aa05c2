/** The optional members of a `StateStore`, and what a node cannot do without them. */
import type { StateStore } from "./StateStore.ts"

/** What does not work on a node whose store lacks the member. */
export const withoutHistoryMember: Readonly<Record<"past" | "eventsUnsafe", string>> = {
  past: "reads at an earlier revision fail with Compacted, watches with previous values and long scans in reverse " +
    "are refused, and transactions and repeated writes can fail when other writes come in between",
  eventsUnsafe: "a watch fails with Compacted when it has to catch up on a write of several keys, such as a transaction"
}

/** The warning for the start of a node; null if its store has both members. */
export const describeMissingHistory = (store: StateStore["Service"]): string | null => {
  const missing = (["past", "eventsUnsafe"] as const).filter((member) => store[member] === undefined)
  return missing.length === 0 ? null : [
    "this node's StateStore is incomplete",
    ...missing.map((member) => `Without its member "${member}", ${withoutHistoryMember[member]}`),
    "Implement what is missing, or pass it on from the store that you wrap: see docs/effect/own-layers.md"
  ].join(". ")
}
