/** The indexes of `SequentialStore.ts`. It lacks the limits of a command, which no simulated write reaches. */
import type { CommandOf } from "@distkv/core/internal/simulator"
import { byBytes, type StoredEntry } from "../clients/StoredEntries.ts"
import { isTooDeep, root, type Spec, writeBase, writeCopyKey, writeEntry } from "./IndexModel.ts"

interface Index extends Spec {
  readonly id: number
  state: "filling" | "ready" | "dropping"
  /** The first record that the filling has not passed. */
  next: string
  readonly owner: string | undefined
}

/** The keys to set, or with null to delete, in the order of their events. */
export type KeyWrites = ReadonlyArray<readonly [key: string, value: string | null]>

export interface StoreState {
  readonly entries: ReadonlyMap<string, StoredEntry>
  readonly leased: ReadonlySet<string>
}

export type IndexCommand = CommandOf<"DeclareIndex" | "DropIndex" | "AdvanceIndex">

const findEntry = (index: Index, { entries, leased }: StoreState, key: string): ReturnType<typeof writeEntry> =>
  entries.has(key) && !leased.has(key) ? writeEntry(index, key, entries.get(key)!.value) : null

const listKeys = ({ entries }: StoreState, prefix: string): ReadonlyArray<string> =>
  [...entries.keys()].filter((key) => key.startsWith(prefix)).sort(byBytes)

const writeCopy = (
  index: Index
): KeyWrites => [[writeCopyKey(index), JSON.stringify({ id: index.id, state: index.state })]]

export class SequentialIndexes {
  /** The level of the membership. Level 6 has wider limits, and keeps deep records from evading a unique index. */
  level = 0
  private all: ReadonlyArray<Index> = []

  get isEmpty(): boolean {
    return this.all.length === 0
  }

  /** The changes of entries that follow from the changed keys of a command; null if the command is refused. */
  follow(changed: ReadonlyArray<string>, before: StoreState, after: StoreState): KeyWrites | null {
    if (changed.some((key) => key.startsWith(root) || this.evades(key, after))) return null
    const pairs = changed.flatMap((key) =>
      this.all.filter(({ state }) => state !== "dropping").map((index) => ({
        index,
        old: findEntry(index, before, key),
        now: findEntry(index, after, key)
      }))
    ).filter(({ now, old }) => old?.key !== now?.key)
    const removed = pairs.flatMap(({ old }) => old !== null && before.entries.has(old.key) ? old.key : [])
    const added = pairs.flatMap(({ now }) => now?.key ?? [])
    const all = [...listKeys(before, root).filter((key) => !removed.includes(key)), ...added]
    const isTaken = (shared: string | null): boolean =>
      shared !== null && all.filter((key) => key.startsWith(shared)).length > 1
    const isRefused = pairs.some(({ index, now }) =>
      now !== null && (!now.fits || (index.unique && isTaken(now.shared)))
    )
    return isRefused ? null : [...removed.map((key) => [key, null] as const), ...added.map((key) => [key, ""] as const)]
  }

  execute(command: IndexCommand, state: StoreState, revision: number): KeyWrites {
    if (command._tag === "DeclareIndex") {
      const index: Index = { ...command.spec, id: revision + 1, state: "filling", next: "", owner: command.owner }
      if (!this.admits(index)) return []
      this.all = [...this.all, index]
      const entries = this.fillStep(index, state, command.most)
      return [...writeCopy(index), ...entries]
    }
    const index = this.all.find(({ id }) => id === command.id)
    if (command._tag === "DropIndex") {
      if (index?.prefix !== command.prefix || index.state === "dropping") return []
      index.state = "dropping"
      return writeCopy(index)
    }
    if (index === undefined || index.state !== (command.drops ? "dropping" : "filling")) return []
    if (command.drops) return this.clear(index, state, command.most)
    const entries = this.fillStep(index, state, command.most)
    return index.state === "filling" ? entries : [...writeCopy(index), ...entries]
  }

  private evades(key: string, { entries, leased }: StoreState): boolean {
    return this.level >= 6 && entries.has(key) && !leased.has(key) &&
      this.all.some(({ prefix, state, unique }) => unique && state !== "dropping" && key.startsWith(prefix)) &&
      isTooDeep(entries.get(key)!.value)
  }

  private admits(index: Index): boolean {
    const [perStore, perKey] = this.level >= 6 ? [256, 16] : [64, 4]
    const free = perStore - this.all.length
    const owned = this.all.filter(({ owner }) => owner !== undefined && owner === index.owner)
    const covering = [...this.all, index].filter(({ state }) => state !== "dropping")
    return owned.length < free && this.all.every((other) => writeCopyKey(other) !== writeCopyKey(index)) &&
      covering.every((one) => covering.filter(({ prefix }) => one.prefix.startsWith(prefix)).length <= perKey)
  }

  private fillStep(index: Index, state: StoreState, most: number): KeyWrites {
    const left = listKeys(state, index.prefix).filter((key) => byBytes(key, index.next) >= 0)
    const writes: Array<KeyWrites[number]> = []
    for (let [taken, bytes] = [0, 0]; left.length > 0 && taken < most && bytes < 2 ** 20; taken++) {
      const key = left.shift()!
      const entry = findEntry(index, state, key)
      bytes += Buffer.byteLength(state.entries.get(key)!.value)
      if (entry?.fits !== true || state.entries.has(entry.key)) continue
      writes.push([entry.key, ""])
      bytes += Buffer.byteLength(entry.key)
    }
    if (left[0] === undefined) index.state = "ready"
    else index.next = left[0]
    return writes
  }

  private clear(index: Index, state: StoreState, most: number): KeyWrites {
    const keys = listKeys(state, writeBase(index))
    if (keys.length <= most) this.all = this.all.filter((other) => other !== index)
    return [...keys.length <= most ? [writeCopyKey(index)] : [], ...keys.slice(0, most)].map((key) => [key, null])
  }
}
