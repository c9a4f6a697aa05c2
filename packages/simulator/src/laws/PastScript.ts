/**
 * A written history for the laws of the past: it makes the checkpoints of a store as the state machine would, and knows
 * which entry each key had at each revision.
 */
import {
  type Checkpoint,
  compareKeys,
  type Entry,
  type EntryCopy,
  type HistoryEvent,
  type Key,
  type LogIndex,
  type Membership,
  type PastStore,
  type StateMeta,
  type Term
} from "@distkv/core"
import { feature, utf8Length } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import { everything, membership, rev, type Store } from "./StateSamples.ts"
import { expectEqual, LawBroken, reading } from "./StoreLaw.ts"

/** A key from one revision on. */
interface Version {
  readonly revision: number
  readonly entry: Entry | null
}

export type Value = string | Uint8Array | null

const withPast: Membership = { ...membership, features: feature.past }

const encoder = new TextEncoder()

export class PastScript {
  revision = 0
  compactRevision = 0
  /** False until the feature is in force. */
  isKept: boolean
  /** False for previous entries without the length of their value, as a minimal store leaves them. */
  readonly tellsLengths: boolean
  private readonly versions = new Map<Key, Array<Version>>()
  private events: Array<HistoryEvent> = []
  private historyBytes = 0
  private checkpoints = 0
  /** The revision of the last checkpoint. */
  private saved = 0

  constructor({ isKept = true, tellsLengths = true } = {}) {
    this.isKept = isKept
    this.tellsLengths = tellsLengths
  }

  /** Changes keys at the next revision; null deletes one. */
  write(changes: Readonly<Record<string, Value>>): void {
    this.revision++
    const names = Object.keys(changes)
    for (const [position, name] of names.entries()) this.change(name as Key, changes[name]!, position)
  }

  /** Changes another key for each revision until the given one is the last. */
  fillUntil(revision: number): void {
    while (this.revision < revision) this.write({ [`filler ${this.revision % 100}`]: "" })
  }

  /** The entry of a key at a revision. */
  entryAt(key: Key, at: number): Entry | null {
    return this.versions.get(key)?.findLast(({ revision }) => revision <= at)?.entry ?? null
  }

  get keys(): ReadonlyArray<Key> {
    return [...this.versions.keys()].sort(compareKeys)
  }

  /** The changes since the last checkpoint. The history is cut at `compactRevision`. */
  checkpoint(): Checkpoint {
    const { events } = this
    this.events = []
    this.saved = this.revision
    const last = new Map(events.map(({ entry, key }): [Key, Entry | null] => [key, entry]))
    return { meta: this.meta(), rows: last, history: events, sessions: [] }
  }

  /** Compares the store with the script: every key at these revisions, read alone, and the deleted keys. */
  readonly compare = Effect.fnUntraced({ self: this }, function*(
    this: PastScript,
    store: Store,
    revisions: ReadonlyArray<number>,
    keys: ReadonlyArray<Key> = this.keys
  ) {
    const past = yield* pastOf(store)
    for (const at of revisions) {
      for (const key of keys) {
        const expected = this.entryAt(key, at)
        yield* expectEqual(`${key} at ${at}`, yield* reading(() => readAt(past, key, at)), expected)
        const bare = expected === null ? null : { ...expected, value: new Uint8Array(0) }
        yield* expectEqual(`${key} at ${at}, no value`, yield* reading(() => readAt(past, key, at, true)), bare)
      }
    }
    const deleted = yield* reading(() => [...past.deletedUnsafe(everything)])
    const kept = deleted.filter(({ revision }) => revision > this.compactRevision)
    yield* expectEqual("the deleted keys", kept, this.deleted)
    const all = this.keys
    for (const at of new Set([revisions[0], revisions[revisions.length >> 1], revisions.at(-1)])) {
      if (at !== undefined && keys.length === all.length) yield* this.compareRange(past, all, at)
    }
  })

  /** Compares the count and a copy of all keys at one revision, if the store has these. */
  private readonly compareRange = Effect.fnUntraced({ self: this }, function*(
    this: PastScript,
    past: PastStore,
    keys: ReadonlyArray<Key>,
    at: number
  ) {
    const { copyAt, countUnsafe } = past
    const entries = keys.flatMap((key) => this.entryAt(key, at) ?? [])
    if (countUnsafe !== undefined) {
      const { count, doubtful } = yield* reading(() => countUnsafe(everything, keys.length + 1, rev(at)))
      const others = [...doubtful, ...this.deleted.map(({ key }) => key)].filter((key) => this.entryAt(key, at))
      yield* expectEqual(`the count at ${at}`, count + others.length, entries.length)
    }
    if (copyAt !== undefined) {
      yield* expectEqual(`the copy at ${at}`, yield* Effect.flatMap(copyAt(everything, rev(at)), readCopy), entries)
    }
  }, Effect.scoped)

  /** Reads a key at a revision from the store. */
  readonly readFrom = (store: Store, key: Key, at: number): Effect.Effect<Entry | null, unknown> =>
    Effect.flatMap(pastOf(store), (past) => reading(() => readAt(past, key, at)))

  /** The deleted keys whose deletion is kept. */
  get deleted(): ReadonlyArray<{ readonly key: Key; readonly revision: number }> {
    return this.keys.flatMap((key) => {
      const last = this.versions.get(key)!.at(-1)!
      return last.entry === null && last.revision > this.compactRevision ? [{ key, revision: last.revision }] : []
    })
  }

  private meta(): StateMeta {
    const entries = [...this.versions.values()].filter((versions) => versions.at(-1)!.entry !== null)
    return {
      applied: { term: 1 as Term, index: ++this.checkpoints as LogIndex },
      revision: rev(this.revision),
      compactRevision: rev(this.compactRevision),
      historyBytes: this.historyBytes,
      historyCutBytes: 0,
      keys: entries.length,
      membership: this.isKept ? withPast : membership
    }
  }

  private change(key: Key, value: Value, position: number): void {
    const revision = rev(this.revision)
    const versions = this.versions.get(key) ?? []
    const replaced = versions.at(-1)?.entry ?? null
    const entry: Entry | null = value === null ? null : {
      key,
      value: typeof value === "string" ? encoder.encode(value) : value,
      createRevision: replaced?.createRevision ?? revision,
      modRevision: revision,
      version: (replaced?.version ?? 0) + 1,
      leaseId: null
    }
    this.historyBytes += utf8Length(key) + (entry?.value.length ?? 0)
    const last = versions.at(-1)?.revision ?? 0
    const before = replaced === null && last > this.saved ? rev(last) : undefined
    this.events.push({
      revision,
      position,
      key,
      entry,
      previous: replaced === null ? null : {
        createRevision: replaced.createRevision,
        modRevision: replaced.modRevision,
        version: replaced.version,
        leaseId: null,
        ...(this.tellsLengths ? { valueBytes: replaced.value.length } : {})
      },
      historyBytes: this.historyBytes,
      ...(before === undefined ? {} : { before })
    })
    versions.push({ revision, entry })
    this.versions.set(key, versions)
  }
}

/** The reads of the past of a store, which these laws are about. */
export const pastOf = (store: Store): Effect.Effect<PastStore, LawBroken> =>
  store.past === undefined
    ? Effect.fail(new LawBroken({ message: "the store has no reads of the past" }))
    : Effect.succeed(store.past)

/** All entries of a copy. */
export const readCopy = Effect.fnUntraced(function*(copy: EntryCopy | null) {
  const entries: Array<Entry> = []
  if (copy === null) return yield* new LawBroken({ message: "there is no copy, although there was a checkpoint" })
  for (let next = yield* copy.next; next !== null; next = yield* copy.next) entries.push(...next)
  return entries
})

/** Reads a key at a revision, in as many calls as it takes. */
export const readAt = (past: PastStore, key: Key, at: number, keysOnly = false): Entry | null => {
  let found = past.entryAtUnsafe(key, rev(at), keysOnly)
  for (let calls = 0; typeof found === "number"; calls++) {
    if (calls > 100_000) throw new LawBroken({ message: `the search for ${key} at ${at} does not end` })
    found = past.entryAtUnsafe(key, rev(at), keysOnly, found)
  }
  return found
}
