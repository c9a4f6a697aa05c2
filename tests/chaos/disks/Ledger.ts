/**
 * What each key may hold, for values that are too large to keep in a history. A value repeats a label that names its
 * write and its size. The changes of one key must not overlap, except those whose outcome is unknown.
 */

/** An attempt to set or delete keys. */
export interface Change {
  /** Null for a deletion. */
  readonly label: string | null
  /** The ledger's time of the acknowledgement; "unknown" until there is an outcome. */
  outcome: number | "unknown" | "refused"
}

type Stored = { readonly key: string; readonly value: Uint8Array }

const makeValue = (label: string): Buffer => Buffer.alloc(Number.parseInt(label, 10), label)

export class Ledger {
  /** Rises with every attempt and acknowledgement. */
  time = 0
  private readonly changes = new Map<string, Array<Change>>()

  /** Notes an attempt to give these keys one value, of at least 32 bytes. */
  beginSet(keys: ReadonlyArray<string>, bytes: number): { readonly change: Change; readonly value: Buffer } {
    const label = `${bytes} of write ${++this.time};`
    return { change: this.begin(keys, label), value: makeValue(label) }
  }

  beginDelete(prefix: string): Change {
    return this.begin([...this.changes.keys()].filter((key) => key.startsWith(prefix)), null)
  }

  acknowledge(change: Change): void {
    change.outcome = ++this.time
  }

  /** Checks all entries of a state that is no older than the time `since`. */
  async check(entries: AsyncIterable<Stored> | Iterable<Stored>, since: number): Promise<ReadonlyArray<string>> {
    const problems: Array<string> = []
    const missing = new Set(this.changes.keys())
    for await (const { key, value } of entries) {
      // A node that serves Redis keeps its journal there.
      if (key.startsWith("redis/")) continue
      missing.delete(key)
      if (this.listAllowed(key, since).some((label) => label !== null && makeValue(label).equals(value))) continue
      problems.push(`${key} must not hold "${Buffer.from(value.subarray(0, 32)).toString()}…"`)
    }
    for (const key of missing) if (!this.listAllowed(key, since).includes(null)) problems.push(`${key} is lost`)
    return problems
  }

  private begin(keys: ReadonlyArray<string>, label: string | null): Change {
    const change: Change = { label, outcome: "unknown" }
    for (const key of keys) this.changes.set(key, [...this.changes.get(key) ?? [], change])
    return change
  }

  private listAllowed(key: string, since: number): ReadonlyArray<string | null> {
    const changes = (this.changes.get(key) ?? []).filter(({ outcome }) => outcome !== "refused")
    const isEarlier = ({ outcome }: Change): boolean => typeof outcome === "number" && outcome <= since
    const later = changes.filter((change) => !isEarlier(change)).map(({ label }) => label)
    return [changes.findLast(isEarlier)?.label ?? null, ...later]
  }
}
