/** Runs the functions of `EntryPlan.ts` for a command, over several turns or at once, and makes the planned events. */
import type { Key } from "../../domain/Entry.ts"
import { type Change, deleteEvent, type KeyValueView, putEvent, type StoreCounters } from "../commands/KeyValue.ts"
import type { Prepared, PreparedSource } from "../commands/Prepared.ts"
import { detached } from "../tables/Attachment.ts"
import type { EntryPlan, IndexSource, Planned, RecordChange } from "./EntryPlan.ts"

/** Begins the plan of a command, which sees the state as `view`. Null if the command concerns no index. */
export type BeginPlan = (view: KeyValueView) => Generator<void, Planned> | null

/** A command's own preparation, and then its plan. */
export class PreparedPlan implements Prepared {
  isDone = false
  private readonly source: PreparedSource
  private readonly first: Prepared
  private readonly begin: BeginPlan
  private steps: ReturnType<BeginPlan> = null
  private plan: Planned | undefined

  constructor(source: PreparedSource, first: Prepared, begin: BeginPlan) {
    this.source = source
    this.first = first
    this.begin = begin
  }

  goOn(most: number): void {
    const { first, source } = this
    if (!first.isDone) first.goOn(most)
    if (!first.isDone || this.isDone) return
    const steps = this.steps ??= this.begin(first.shown(source))
    this.isDone = steps === null
    while (steps !== null && !this.isDone && source.work < most) {
      const step = steps.next()
      this.isDone = step.done === true
      if (step.done === true) this.plan = step.value
    }
  }

  shown(view: KeyValueView): KeyValueView {
    const { eventAt, found, get, metadata, scan, txn } = this.first.shown(view)
    return { eventAt, found, get, metadata, scan, txn, plan: this.plan }
  }
}

/** Adds the plan to the preparation of a write, if the store has indexes. */
export const withPlan = (source: PreparedSource, first: Prepared, begin: BeginPlan): Prepared =>
  source.tables.indexes.mostPerKey === 0 ? first : new PreparedPlan(source, first, begin)

/** The plan that was prepared, or else the same one, made at once. */
export const findPlan = (view: KeyValueView, steps: ReturnType<BeginPlan>): Planned | null => {
  if (steps === null || view.plan !== undefined) return view.plan ?? null
  while (true) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

export const concernsIndexes = ({ tables: { indexes } }: IndexSource, changes: ReadonlyArray<RecordChange>): boolean =>
  changes.some(({ before, entry }) => indexes.concerns((entry ?? before!).key))

const noValue = new Uint8Array(0)

/** The events of a command, followed by those of its entries. The command has already taken its revision. */
export const addEntryEvents = (
  counters: StoreCounters,
  events: ReadonlyArray<Change>,
  plan: Pick<EntryPlan, "added" | "removed"> | null
): ReadonlyArray<Change> => {
  if (plan === null) return events
  const { revision } = counters
  const all = [...events]
  for (const entry of plan.removed) all.push(deleteEvent(counters, revision, all.length, entry))
  for (const key of plan.added) all.push(putEvent(counters, revision, all.length, key, noValue, detached, null))
  return all
}

export const toKeys = (entries: Iterable<{ readonly key: Key }>): ReadonlyArray<Key> =>
  Array.from(entries, ({ key }) => key)
