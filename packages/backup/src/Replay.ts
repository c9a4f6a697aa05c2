/**
 * Rebuilds the state of one moment from the chain, in a scratch store: it installs the snapshot before that moment, and
 * applies the entries after it.
 *
 * Invariant: the result is exactly the state after one entry. Each record must continue the one before it, and the
 * revisions that the writer marked must come out again.
 */
import {
  after,
  isStorageFailed,
  type LogEntry,
  type SnapshotUnwritten,
  type StateStore,
  StorageFailed,
  type StoredSnapshot,
  type Term
} from "@distkv/core"
import {
  type Command,
  describeThrown,
  encodeCommand,
  flawOfFeatures,
  loadTables,
  ProgramLevel,
  stamp,
  StateMachine
} from "@distkv/core/internal/backup"
import { Effect, type Scope, Stream } from "effect"
import { type Chain, type ChainError, recordKey } from "./chain/Chain.ts"
import { concurrency, readParts, snapshotsPrefix } from "./chain/Parts.ts"
import type { Base, ChainRecord, Link } from "./chain/Record.ts"

export type ReplayError = ChainError | SnapshotUnwritten | StorageFailed

/** What to replay: from a snapshot through a record, but not beyond an entry or a revision. */
export interface Span {
  readonly base: Base
  readonly lastRecord: number
  readonly index: number
  readonly revision: number
}

const checkpointBytes = 8 * 1024 * 1024
/** The number of entries between two pauses for other fibers. */
const entriesPerTurn = 500

const isCheckpointDue = (machine: StateMachine): boolean =>
  machine.dirtyBytes >= checkpointBytes || machine.checkpointMemory >= machine.checkpointMemoryBound

/** The records of a stretch, each checked against the one before it. */
export const readRecords = (chain: Chain, first: number, last: number): Stream.Stream<ChainRecord, ChainError> =>
  Stream.suspend(() => {
    let before: Link | null = null
    return (first > last ? Stream.empty : Stream.range(first, last)).pipe(
      // A record that is read ahead fails only when its turn comes, since the reader may stop before it.
      Stream.mapEffect((number) => Effect.result(chain.read(number)), { concurrency }),
      Stream.mapEffect((read) => Effect.fromResult(read)),
      Stream.tap(({ link }) => {
        const follows = before === null || link.previous === before.checksum
        before = link
        return follows ? Effect.void : chain.unusable(recordKey(link.number), "does not continue the record before it")
      })
    )
  })

export class Replayed {
  readonly machine: StateMachine
  private readonly store: StateStore["Service"]
  private term: Term

  constructor(store: StateStore["Service"], machine: StateMachine, term: Term) {
    this.store = store
    this.machine = machine
    this.term = term
  }

  /** Applies entries while `goesOn` is true. */
  readonly apply = Effect.fnUntraced({ self: this }, function*(
    this: Replayed,
    entries: ReadonlyArray<LogEntry>,
    goesOn: () => boolean = () => true
  ): Effect.fn.Return<void, StorageFailed> {
    const { machine } = this
    for (let next = 0; next < entries.length && goesOn();) {
      yield* Effect.try({
        try: () => {
          for (let left = entriesPerTurn; left > 0 && next < entries.length && goesOn(); left--) {
            const entry = entries[next++]!
            machine.apply(entry)
            this.term = entry.term
            if (isCheckpointDue(machine)) break
          }
        },
        catch: (cause) =>
          isStorageFailed(cause)
            ? cause
            : new StorageFailed({ message: `the backup cannot be applied: ${describeThrown(cause)}`, cause })
      })
      const flaw = flawOfFeatures(machine.membership.features ?? 0, machine.membership.level, (yield* ProgramLevel)())
      if (flaw !== null) return yield* new StorageFailed({ message: flaw })
      yield* isCheckpointDue(machine) ? this.checkpoint : Effect.yieldNow
    }
  })

  /** Applies commands that no log holds. */
  execute(commands: ReadonlyArray<Command>): Effect.Effect<void, StorageFailed> {
    let index = this.machine.applied
    return this.apply(commands.map((command) => stamp(encodeCommand(command), this.term, index = after(index))))
  }

  private readonly checkpoint: Effect.Effect<void, StorageFailed> = Effect.suspend(() =>
    this.machine.isDirty
      ? Effect.uninterruptible(Effect.map(this.store.checkpoint(this.machine.freeze()), () => this.machine.thaw()))
      : Effect.void
  )

  /** The state without its history, as `distkv backup` writes it. */
  readonly snapshot: Effect.Effect<StoredSnapshot, SnapshotUnwritten | StorageFailed, Scope.Scope> = Effect.andThen(
    this.checkpoint,
    () => Effect.map(this.store.snapshot(null, "present"), (snapshot) => snapshot!)
  )
}

const install = Effect.fnUntraced(function*(
  chain: Chain,
  base: Base,
  store: StateStore["Service"]
): Effect.fn.Return<Replayed, ReplayError, Scope.Scope> {
  const incoming = yield* store.receive
  yield* Stream.runForEach(readParts(chain, base), incoming.append)
  const { membership } = yield* Effect.catchTag(
    incoming.prepare,
    "MalformedSnapshot",
    ({ message }) => chain.unusable(snapshotsPrefix + base.folder, `cannot be read: ${message}`)
  )
  const flaw = flawOfFeatures(membership.features ?? 0, membership.level, (yield* ProgramLevel)())
  if (flaw !== null) return yield* new StorageFailed({ message: flaw })
  const machine = new StateMachine(store, null)
  machine.replace()
  const meta = yield* Effect.uninterruptible(incoming.install)
  machine.replaced(meta, yield* loadTables(store))
  return new Replayed(store, machine, meta.applied.term)
}, Effect.scoped)

/** `store` must be empty. */
export const replay = Effect.fnUntraced(function*(
  chain: Chain,
  { base, index, lastRecord, revision }: Span,
  store: StateStore["Service"]
): Effect.fn.Return<Replayed, ReplayError> {
  const replayed = yield* install(chain, base, store)
  const { machine } = replayed
  const goesOn = () => machine.applied < index && machine.revision < revision
  const take = Effect.fnUntraced(function*({ entries, link }: ChainRecord): Effect.fn.Return<boolean, ReplayError> {
    const refuse = (flaw: string) => chain.unusable(recordKey(link.number), flaw)
    const rest = () => entries.filter((entry) => entry.index > machine.applied)
    const [first] = rest()
    // Only a snapshot has what came between.
    if (first !== undefined && first.index > machine.applied + 1) return false
    for (const mark of link.marks) {
      yield* replayed.apply(rest(), () => goesOn() && machine.applied < mark.index)
      if (machine.applied === mark.index && machine.revision !== mark.revision) {
        return yield* refuse(`ends at revision ${machine.revision}, but was written at ${mark.revision}`)
      }
    }
    yield* replayed.apply(rest(), goesOn)
    return goesOn() && link.last.index <= machine.applied
  })
  if (goesOn()) yield* Stream.runForEachWhile(readRecords(chain, base.from, lastRecord), take)
  if (Number.isFinite(index) && machine.applied !== index) {
    return yield* chain.unusable(
      recordKey(lastRecord),
      `cannot be reached: the chain lacks entry ${machine.applied + 1}`
    )
  }
  return replayed
})
