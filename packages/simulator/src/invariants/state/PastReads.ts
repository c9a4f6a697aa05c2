/** I37: a read or a count of the past shows the store as it was at that revision, on every node. */
import type { Entry, Key, Revision, Scan } from "@distkv/core"
import {
  type CountedRange,
  type EntrySource,
  isWithin,
  RangeAt,
  RecentCounts,
  type StateMachine
} from "@distkv/core/internal/simulator"
import type { StoredEntry } from "../../clients/StoredEntries.ts"
import { sampleSize, StoreMoments } from "../../clients/StoreMoments.ts"
import type { GlobalView } from "../GlobalView.ts"
import type { Invariant } from "../Invariant.ts"
import { textOf } from "./AppliedHistory.ts"

const shown = (entry: StoredEntry | Entry | null | undefined): string => {
  if (entry === null || entry === undefined) return "nothing"
  const { createRevision, modRevision, value, version } = entry
  return `${typeof value === "string" ? value : textOf(value)} [c${createRevision} m${modRevision} v${version}]`
}

const shownAll = (entries: Iterable<readonly [string, StoredEntry | Entry]>): string =>
  Array.from(entries, ([key, entry]) => `${key}=${shown(entry)}`).join(" ")

const byBytes = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number =>
  Buffer.compare(Buffer.from(a), Buffer.from(b))

/** The machine, with a check that each step of a search goes further back. A search that does not is ended. */
const checkProgress = (machine: StateMachine, violate: (message: string) => void): EntrySource => ({
  get work() {
    return machine.work
  },
  order: (most) => machine.order(most),
  candidates: (scan, at) => machine.candidates(scan, at),
  entryAt: (key, at, keysOnly, from) => {
    const found = machine.entryAt(key, at, keysOnly, from)
    if (typeof found !== "number" || from === undefined || found < from) return found
    violate(`its search for ${key} at ${at} goes from revision ${from} to ${found}, and never ends`)
    return null
  }
})

/** Reads a key in as many steps as it takes. */
const readKey = (machine: EntrySource, key: Key, at: Revision): Entry | null => {
  let found = machine.entryAt(key, at, false)
  while (typeof found === "number") found = machine.entryAt(key, at, false, found)
  return found
}

/** Reads a range in steps of limited work, as a node does. */
const readRange = (machine: EntrySource, scan: Scan, at: Revision): ReadonlyArray<Entry> => {
  const entries: Array<Entry> = []
  const range = new RangeAt(machine, scan, at)
  const take = (entry: Entry) => entries.push(entry) > 0
  while (range.take(machine.work + stepWork, take) === "later");
  return entries
}

const stepWork = 1000

/** A count that goes on after each turn of its node, while writes and checkpoints happen. */
interface RunningCount {
  readonly range: CountedRange
  readonly goOn: (most: number) => number | null
}

/** The counts of one process, apart from those of its callers. */
interface Counts {
  readonly recent: RecentCounts
  running: RunningCount | null
  /** The revision of the last one. */
  at: Revision
}

/** Part of the turns after which a node's past is read. */
const readChance = 0.05
/** A range or count also passes over deleted keys, so a store with more than these is read less often. */
const manyKeys = 1000

export const pastReads = (world: GlobalView): Invariant => {
  const model = new StoreMoments(world.applied.commands)
  const random = world.world.random.fork("I37")

  const compareKeys = (node: string, machine: EntrySource, at: Revision) => {
    const entries = model.moments[at]?.entries
    for (const key of model.sampleKeys(at, random)) {
      const [found, expected] = [shown(readKey(machine, key as Key, at)), shown(entries?.get(key))]
      if (found !== expected) world.violate("I37", `at ${at}, ${node} has ${key}=${found}, but it was ${expected}`)
    }
  }

  const compareRange = (node: string, machine: EntrySource, at: Revision) => {
    const [reverse, prefix] = [random.chance(0.5), random.pick([null, "k", "m/"])]
    const all = [...model.moments[at]?.entries ?? []]
      .filter(([key]) => prefix === null || key.startsWith(prefix))
      .sort(byBytes)
    const first = random.int(0, Math.max(0, all.length - sampleSize))
    const entries = all.slice(first, first + sampleSize)
    const [from, to] = [first === 0 ? null : all[first]![0], all[first + sampleSize]?.[0] ?? null]
    const expected = shownAll(reverse ? entries.reverse() : entries)
    const scan = { from, to, prefix, reverse, keysOnly: false }
    const found = shownAll(readRange(machine, scan, at).map((entry) => [entry.key, entry]))
    if (found !== expected) world.violate("I37", `at ${at}, ${node} has ${found}, but there was ${expected}`)
  }

  const counts = new WeakMap<StateMachine, Counts>()

  /** Mostly at the revision of the last count, which may then be of use. */
  const beginCount = (machine: StateMachine) => {
    const { readableFrom, revision } = machine
    const known = counts.get(machine) ?? { recent: new RecentCounts(), running: null, at: revision }
    counts.set(machine, known)
    if (known.running !== null) return
    if (known.at < readableFrom || random.chance(0.3)) {
      known.at = random.int(Math.max(readableFrom, revision - random.pick([0, 10, revision])), revision) as Revision
    }
    const from = random.pick(["", "k", `k${random.int(1, 9)}`, `m/${random.int(1, 9)}\0`])
    const range = { from, to: random.pick([null, "m0"]), at: known.at, owner: undefined }
    known.running = { range, goOn: known.recent.begin(machine, range) }
  }

  const continueCount = (node: string, machine: StateMachine, known: Counts) => {
    if (known.running === null) return
    const { goOn, range } = known.running
    const isCut = range.at < machine.readableFrom
    const count = isCut ? null : goOn(machine.work + stepWork * random.pick([1, 4, 100]))
    if (isCut || count !== null) known.running = null
    if (count === null) return
    known.recent.note(range, count)
    const keys = [...model.moments[range.at]?.entries.keys() ?? []].filter((key) => isWithin(range, key))
    if (count === keys.length) return
    world.violate("I37", `${node} counts ${count} in ${JSON.stringify(range)}, but there were ${keys.length}`)
  }

  return {
    id: "I37",
    title: "the past as it was",
    stepped: ({ disk, id }, { machine }) => {
      const { hasPast, isReplacing, readableFrom, revision } = machine
      const chance = readChance * Math.min(1, manyKeys / model.keys.size)
      if (!hasPast || isReplacing || disk.state.isRotten) return
      const known = counts.get(machine)
      if (known !== undefined) continueCount(id, machine, known)
      if (!random.chance(chance)) return
      model.goOn()
      beginCount(machine)
      const pickAt = () => random.int(readableFrom, revision) as Revision
      const source = checkProgress(machine, (message) => world.violate("I37", `${id}: ${message}`))
      if (random.chance(0.5)) compareKeys(id, source, pickAt())
      else compareRange(id, source, pickAt())
    }
  }
}
