/** Transactions in the simplest form, written independently of the production rule; see `SequentialStore.ts`. */
import type { Key } from "@distkv/core"
import type { CommandOf, NestedGuard, TxnOperation, TxnOperationOf } from "@distkv/core/internal/simulator"
import { textOf } from "../invariants/state/AppliedHistory.ts"
import { listClaimSets } from "./SequentialClaim.ts"
import { byBytes, isDeletable, isIn, type StoredEntry } from "./StoredEntries.ts"

export type StoredEntries = ReadonlyMap<string, StoredEntry>

/** What a txn does: its branch, its responses as text, and the entries that it leaves, in the order of its changes. */
export interface TxnEffect {
  readonly succeeded: boolean
  readonly responses: ReadonlyArray<string>
  readonly changes: ReadonlyMap<string, StoredEntry | null>
  /** The operations that have set keys. */
  readonly sets: ReadonlyMap<string, TxnOperationOf<"Set">>
}

export const entryText = (key: string, entry: StoredEntry | null | undefined): string =>
  entry ? `${key}=${entry.value} c${entry.createRevision} m${entry.modRevision} v${entry.version}` : "none"

/**
 * Executes a txn on the store as of a revision. `entriesAt` returns the store at another one, or null if that cannot be
 * read: then the txn is refused, and the result is null. So it is if a lease does not exist, or a key that must.
 */
export const executeTxn = (
  txn: CommandOf<"GuardedTxn">,
  before: StoredEntries,
  revision: number,
  entriesAt: (revision: number) => StoredEntries | null,
  hasLease: (lease: number) => boolean = () => true,
  leaseOf: (key: string) => number = () => 0,
  isOver: (key: string) => boolean = () => false
): TxnEffect | null => {
  const succeeded = txn.guards.every((guard) => holds(guard, before, leaseOf))
  const now = new Map(before)
  const changes = new Map<string, StoredEntry | null>()
  const sets = new Map<string, TxnOperationOf<"Set">>()
  const responses: Array<string> = []
  const remove = (keys: ReadonlyArray<string>) => {
    for (const key of keys) {
      now.delete(key)
      changes.set(key, null)
    }
  }
  for (const operation of succeeded ? listHeld(txn, before, now) : txn.otherwise) {
    const at = "at" in operation ? operation.at : null
    const entries = at === null ? now : entriesAt(at)
    if (entries === null) return null
    switch (operation._tag) {
      case "Set": {
        const { increment, keepLease, keepValue, key, leaseId, previous } = operation
        const replaced = before.get(key)
        if (replaced === undefined && (keepLease === true || keepValue === true)) return null
        if (leaseId !== null && !hasLease(leaseId) && !(succeeded && leaseId === txn.grant?.lease)) return null
        const value = increment !== undefined
          ? add(isOver(key) ? undefined : replaced?.value, increment.by)
          : keepValue === true
          ? replaced!.value
          : textOf(operation.value)
        if (value === null) return null
        const next = revision + 1
        const { createRevision, version } = replaced ?? { createRevision: next, version: 0 }
        const entry = { value, createRevision, modRevision: next, version: version + 1 }
        now.set(key, entry)
        sets.set(key, operation)
        changes.set(key, entry)
        responses.push(`${replaced === undefined ? "created" : "set"}${previous ? ` ${entryText(key, replaced)}` : ""}`)
        break
      }
      case "Delete": {
        const { key, previous } = operation
        const deleted = now.get(key)
        if (deleted !== undefined) remove([key])
        responses.push(`deleted ${deleted !== undefined}${previous ? ` ${entryText(key, deleted)}` : ""}`)
        break
      }
      case "DeleteRange": {
        const { limit, range } = operation
        const all = [...now.keys()].filter((key) => isDeletable(range, key)).sort(byBytes)
        const doomed = all.slice(0, limit ?? all.length)
        remove(doomed)
        responses.push(`deleted ${doomed.length}${limit === null ? "" : ` more ${doomed.length < all.length}`}`)
        break
      }
      case "Get":
        responses.push(entryText(operation.key, entries.get(operation.key)))
        break
      case "List":
        responses.push(listed(operation, entries))
    }
  }
  return { succeeded, responses, changes, sets }
}

/** The operations of the first branch, and then the sets of the claim, which see what those have left in `now`. */
function* listHeld(
  { claim, whenHeld }: CommandOf<"GuardedTxn">,
  before: StoredEntries,
  now: StoredEntries
): Generator<TxnOperation> {
  yield* whenHeld
  if (claim === undefined) return
  for (const { isLeased, key, value } of listClaimSets(claim, before, now)) {
    yield {
      _tag: "Set",
      key: key as Key,
      value: Buffer.from(value),
      previous: false,
      leaseId: isLeased ? claim.lease : null
    }
  }
}

/** The sides that a nested txn takes, and the plain txn that their operations make. */
export const choosePath = (
  { forks, steps }: CommandOf<"NestedTxn">,
  before: StoredEntries,
  leaseOf: (key: string) => number = () => 0
): { readonly taken: ReadonlySet<number>; readonly txn: CommandOf<"GuardedTxn"> } => {
  const isTaken = (side: number): boolean => {
    const fork = forks[Math.ceil(side / 2) - 1]
    return fork === undefined ||
      (isTaken(fork.side) && fork.guards.every((guard) => holds(guard, before, leaseOf)) === (side % 2 === 1))
  }
  const taken = new Set(Array.from({ length: 2 * forks.length + 1 }, (_, side) => side).filter(isTaken))
  const whenHeld = steps.flatMap(({ operation, side }) => taken.has(side) ? [operation] : [])
  return { taken, txn: { _tag: "GuardedTxn", guards: [], whenHeld, otherwise: [] } }
}

/** Null if the text or the sum is not a counter's. */
const add = (text = "0", by: number): string | null => {
  if (!/^(0|-?[1-9]\d*)$/.test(text)) return null
  const sum = BigInt(text) + BigInt(by)
  return [BigInt(text), sum].every((count) => count < 2n ** 53n && -count < 2n ** 53n) ? String(sum) : null
}

/** The simulated clients list prefixes, from the first entry on. */
const listed = (
  { count, limit, prefix, reverse }: Extract<TxnOperation, { readonly _tag: "List" }>,
  entries: StoredEntries
): string => {
  const keys = [...entries.keys()].filter((key) => key.startsWith(prefix ?? "")).sort(byBytes)
  if (reverse) keys.reverse()
  const page = keys.slice(0, limit).map((key) => entryText(key, entries.get(key)))
  return `[${page.join()}] more ${page.length < keys.length}${count ? ` of ${keys.length}` : ""}`
}

const holds = (
  guard: NestedGuard | CommandOf<"GuardedTxn">["guards"][number],
  entries: StoredEntries,
  leaseOf: (key: string) => number
): boolean => {
  if (guard._tag === "Every") {
    const within = [...entries.keys()].filter((key) => isIn(guard.range, key))
    // The empty key is always absent.
    return (within.length > 0 ? within : [""]).every((key) =>
      holds({ ...guard.test, key: key as Key }, entries, leaseOf)
    )
  }
  if (guard._tag === "Unchanged") {
    const within = [...entries].filter(([key]) => isIn(guard.range, key))
    return within.length === guard.count && within.every(([, { modRevision }]) => modRevision <= guard.revision)
  }
  if (guard._tag === "Empty") return [...entries.keys()].every((key) => !isIn(guard.range, key))
  const entry = entries.get(guard.key)
  if (guard._tag === "Value") {
    return entry !== undefined &&
      isSo(Buffer.compare(Buffer.from(entry.value), Buffer.from(guard.operand)), guard.comparison)
  }
  const found = guard.target === "lease" ? leaseOf(guard.key) : entry?.[guard.target] ?? 0
  return isSo(found - guard.operand, guard.comparison)
}

const isSo = (difference: number, comparison: "=" | "!=" | "<" | ">"): boolean =>
  comparison === "="
    ? difference === 0
    : comparison === "!="
    ? difference !== 0
    : comparison === "<"
    ? difference < 0
    : difference > 0
