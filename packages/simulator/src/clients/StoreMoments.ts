/** The store at each revision, and the cuts of its history, as the committed commands make them. */
import type { AppliedCommand } from "../invariants/state/AppliedHistory.ts"
import type { Prng } from "../world/Prng.ts"
import { SequentialStore } from "./SequentialStore.ts"
import type { StoredEntry } from "./StoredEntries.ts"

/** The store right after a revision, and the command that made it. */
export interface Moment {
  readonly entries: ReadonlyMap<string, StoredEntry>
  readonly made: AppliedCommand | null
  /** The keys that the command has changed, in order. */
  readonly changed: ReadonlyArray<string>
  /** The keys on leases, if the store has indexes. */
  readonly leased?: ReadonlySet<string> | undefined
}

/** The number of keys that one check of the history looks at. A run with Redis creates thousands. */
export const sampleSize = 32

export class StoreMoments {
  /** By revision. A cluster with an origin has none between 0 and that. */
  readonly moments: Array<Moment> = [{ entries: new Map(), made: null, changed: [] }]
  /** The revision and the compact revision after each entry of the log, from 0 on. */
  readonly positions: Array<{ readonly revision: number; readonly compactRevision: number }> = [
    { revision: 0, compactRevision: 0 }
  ]
  /** All keys that ever existed. */
  readonly keys = new Set<string>()
  /** The same, in the order of their creation. */
  private readonly keyList: Array<string> = []
  private readonly store = new SequentialStore()
  private readonly commands: ReadonlyArray<AppliedCommand>

  /** `commands` may grow. */
  constructor(commands: ReadonlyArray<AppliedCommand>) {
    this.commands = commands
    this.goOn()
  }

  /** The present entries, and the number of leases. */
  get present(): { readonly entries: ReadonlyMap<string, StoredEntry>; readonly leases: number } {
    return { entries: this.store.entries, leases: this.store.leases.size }
  }

  /** All keys that ever existed, or a sample of them with those that changed in and around the revision `at`. */
  sampleKeys(at: number, random: Prng): ReadonlySet<string> {
    if (this.keys.size <= sampleSize) return this.keys
    const changed = [at - 1, at, at + 1].flatMap((revision) => this.moments[revision]?.changed ?? [])
    return new Set([...changed, ...Array.from({ length: sampleSize }, () => random.pick(this.keyList))])
  }

  /** Executes the commands that were added since the last call. */
  goOn(): void {
    const { commands, keys, moments, positions, store } = this
    for (let next = positions.length - 1; next < commands.length; next++) {
      const made = commands[next]!
      if (store.execute(made.command)) {
        moments[store.revision] = {
          entries: new Map(store.entries),
          made,
          changed: store.changed,
          leased: store.leased
        }
        for (const key of store.entries.keys()) {
          if (!keys.has(key)) this.keyList.push(key)
          keys.add(key)
        }
      }
      positions.push({ revision: store.revision, compactRevision: store.compactRevision })
    }
  }
}
