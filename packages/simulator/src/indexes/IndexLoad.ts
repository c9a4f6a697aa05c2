/**
 * The indexes of a random run. On each node, clients write records, declare and drop indexes, and look records up.
 *
 * I302: a lookup returns what a sorted array of the records gives at its revision. Unless it is stale, that revision is
 * not behind one that was answered before it began. The page of a transaction also holds right before its commit.
 */
import { Collection, type DistKv, Transaction } from "@distkv/core"
import { Effect, Option, Schema } from "effect"
import { byBytes } from "../clients/StoredEntries.ts"
import { type Moment, StoreMoments } from "../clients/StoreMoments.ts"
import type { SimPlan } from "../SimPlan.ts"
import { finishUpgrade } from "../world/Levels.ts"
import type { Prng } from "../world/Prng.ts"
import type { SimCluster } from "../world/SimCluster.ts"
import type { SimNode } from "../world/SimNode.ts"
import {
  compareValueLists,
  compareValues,
  type Field,
  readValues,
  type Spec,
  type Value,
  writeCopyKey,
  writeEntry
} from "./IndexModel.ts"
import { risesUnderLoad } from "./IndexPlan.ts"
import { crowdSpecs, drawName, drawRecord, drawValue, specs, writeAtRandom } from "./IndexWrites.ts"

interface Query {
  readonly prefix: ReadonlyArray<Field>
  readonly from?: Value | undefined
  readonly to?: Value | undefined
  readonly reverse: boolean
  readonly limit: number
}

interface Lookup {
  readonly spec: Spec
  readonly query: Query
  /** For a transaction: the key that its commit has created. */
  readonly at: number | string
  readonly records: ReadonlyArray<{ readonly key: string; readonly modRevision: number }>
  readonly count?: number | undefined
}

const timeout = 2000

const drawQuery = ({ nulls, on }: Spec, random: Prng): Query => {
  // Nulls sort first, so only a range without a lower bound could reach them. Most records begin with "x".
  if (nulls === "first" && random.chance(0.25)) {
    return { prefix: ["x"], to: drawValue(random), reverse: random.chance(0.5), limit: 100 }
  }
  const prefix = on.slice(random.int(0, on.length)).map((_, place) =>
    nulls === "first" && place > 0 && random.chance(0.5) ? null : random.pick(["x", "x", drawValue(random)])
  )
  const drawBound = () => prefix.length < on.length && random.chance(0.3) ? drawValue(random) : undefined
  return { prefix, from: drawBound(), to: drawBound(), reverse: random.chance(0.5), limit: random.pick([1, 3, 100]) }
}

interface Match {
  readonly key: string
  readonly modRevision: number
  readonly values: ReadonlyArray<Field>
}

/** All records that match, in the order of the query. As in SQL, null is within no bound. */
const select = ({ entries, leased }: Moment, spec: Spec, id: number, query: Query): ReadonlyArray<Match> => {
  const { from, prefix, reverse, to } = query
  const matching = [...entries].flatMap(([key, { modRevision, value }]) => {
    if (leased?.has(key) === true || writeEntry({ ...spec, id }, key, value)?.fits !== true) return []
    const values = readValues(spec, value)!
    const next = values[prefix.length] ?? null
    const isInside = compareValueLists(values.slice(0, prefix.length), prefix) === 0 &&
      (from === undefined || (next !== null && compareValues(next, from) >= 0)) &&
      (to === undefined || (next !== null && compareValues(next, to) < 0))
    return isInside ? { key, modRevision, values } : []
  }).sort((a, b) => compareValueLists(a.values, b.values) || byBytes(a.key, b.key))
  return reverse ? matching.reverse() : matching
}

/** The rules of level 6 that have decided the answer of a lookup. */
const listRules = (moment: Moment, { query, spec }: Lookup, id: number, page: ReadonlyArray<Match>): Array<string> => {
  const isDefaulted = ({ key }: Match): boolean =>
    readValues({ ...spec, defaults: [] }, moment.entries.get(key)!.value)?.join() !==
      readValues(spec, moment.entries.get(key)!.value)!.join()
  const leavesOutNull = query.from === undefined && query.to !== undefined &&
    select(moment, spec, id, { ...query, to: undefined }).some(({ values }) => values[query.prefix.length] === null)
  return [
    ...page.some(isDefaulted) ? ["lookup finds a default"] : [],
    ...page.some(({ values }) => values.includes(null)) ? ["lookup finds a null"] : [],
    ...page.length > 0 && query.prefix.includes(null) ? ["lookup by null"] : [],
    ...leavesOutNull ? ["bound leaves out a null"] : []
  ]
}

/** The casts give every index the types of all lookups. */
const open = ({ defaults, nulls, on: paths, prefix, unique }: Spec) => {
  const on = paths.map((path, place) => defaults?.[place] == null ? path : { path, default: defaults[place] })
  return Collection.make(prefix, Schema.Unknown, {
    overlaps: true,
    indexes: { one: { on, nulls: (nulls ?? "omit") as "first", unique: unique as true } }
  })
}

export class IndexLoad {
  private readonly cluster: SimCluster
  private readonly isLoaded: () => boolean
  private readonly spanMs: number
  private readonly finishesUpgrade: boolean
  private readonly lookups: Array<Lookup> = []
  /** The highest revision in any answer. */
  private highest = 0
  private transactions = 0

  constructor(cluster: SimCluster, isLoaded: () => boolean, plan: SimPlan) {
    this.cluster = cluster
    this.isLoaded = isLoaded
    this.spanMs = plan.electionTimeoutMs
    this.finishesUpgrade = risesUnderLoad(plan)
  }

  /** Starts the clients of a node that has just started. */
  start(node: SimNode, random: Prng): void {
    const { cluster: { nodes, world }, spanMs } = this
    const repeat = (calls: ReadonlyArray<() => Effect.Effect<unknown, unknown, DistKv>>) =>
      node.fork(Effect.forever(Effect.suspend(() =>
        (this.isLoaded() ? random.pick(calls)() : Effect.void).pipe(
          Effect.catch(() => Effect.void),
          Effect.catchDefect((defect) => Effect.sync(() => world.violate("I302", `a call dies: ${String(defect)}`))),
          Effect.andThen(Effect.sleep(random.exponential(nodes.size * spanMs / 8)))
        )
      )))
    repeat([() => Effect.map(writeAtRandom(random, spanMs), (revision) => this.answered(revision))])
    repeat(
      [this.list, this.list, this.get, this.transact, this.write].map((call) => () => call(random, random.pick(specs)))
    )
    if (!this.finishesUpgrade) return
    const finish = Effect.suspend(() => this.isLoaded() ? Effect.ignore(finishUpgrade) : Effect.void)
    node.fork(Effect.forever(Effect.delay(finish, nodes.size * random.between(2, 10) * spanMs)))
  }

  private answered(revision: number): void {
    this.highest = Math.max(this.highest, revision)
  }

  private note(lookup: Lookup & { readonly at: number }, floor: number): void {
    if (lookup.at < floor) this.cluster.world.violate("I302", `a lookup shows ${lookup.at} after an answer at ${floor}`)
    this.answered(lookup.at)
    this.lookups.push(lookup)
  }

  private readonly write = (random: Prng, spec: Spec) =>
    Effect.flatMap(open(spec), (records) => {
      const [name, record] = [drawName(random), JSON.parse(JSON.stringify(drawRecord(random)))]
      const write: Effect.Effect<{ readonly revision: number }, unknown> = random.chance(0.5)
        ? records.set(name, record, { timeout })
        : records.update(name, () => record, { timeout })
      return Effect.map(write, ({ revision }) => {
        this.cluster.view.coverage.happened("write of a collection")
        this.answered(revision)
      })
    })

  private readonly list = Effect.fnUntraced({ self: this }, function*(this: IndexLoad, random: Prng, spec: Spec) {
    const [query, consistency] = [drawQuery(spec, random), random.pick(["linearizable", "lease", "stale"] as const)]
    const floor = consistency === "stale" ? 0 : this.highest
    const page = yield* (yield* open(spec)).index.one.list({ ...query, consistency, count: true, timeout })
    this.note({ spec, query, at: page.revision, records: page.entries, count: page.count }, floor)
  })

  private readonly get = Effect.fnUntraced({ self: this }, function*(this: IndexLoad, random: Prng, spec: Spec) {
    if (!spec.unique) return
    const [query, floor] = [{ prefix: spec.on.map(() => drawValue(random)), reverse: false, limit: 9 }, this.highest]
    const entry = Option.getOrNull(yield* (yield* open(spec)).index.one.get(query.prefix, { timeout }))
    if (entry !== null) this.note({ spec, query, at: entry.revision, records: [entry] }, floor)
  })

  private readonly transact = Effect.fnUntraced({ self: this }, function*(this: IndexLoad, random: Prng, spec: Spec) {
    const [records, query, at] = [yield* open(spec), drawQuery(spec, random), `n/commit/${++this.transactions}`]
    const page = yield* Transaction.run((tx) =>
      Effect.tap(
        tx.collection(records).index.one.list(query),
        // The pause lets other writes come between the lookup and the commit.
        () => Effect.andThen(Effect.sleep(this.spanMs / 10), tx.set(at, "", { ttl: this.spanMs }))
      ), { timeout })
    this.lookups.push({ spec, query, at, records: page.entries })
  })

  /** Waits until the last calls have ended and the leader has finished all indexes, and checks all answers. */
  judge(): void {
    const { cluster } = this
    cluster.run(timeout + 1000)
    const model = new StoreMoments(cluster.view.applied.commands)
    cluster.until("the end of all fillings and drops (I303)", () => {
      model.goOn()
      const { entries } = model.present
      return [...specs, ...crowdSpecs].every((spec) => (readCopy(entries, spec)?.state ?? "ready") === "ready")
    }, 60 * this.spanMs)
    const commits = new Map<number | string, number>()
    model.moments.forEach(({ changed }, revision) =>
      commits.has(changed[0] ?? "") || commits.set(changed[0] ?? "", revision)
    )
    for (const lookup of this.lookups) {
      this.check(lookup, model.moments[typeof lookup.at === "number" ? lookup.at : commits.get(lookup.at)! - 1]!)
    }
  }

  private check(lookup: Lookup, moment: Moment): void {
    const { at, count, query, records, spec } = lookup
    const { view: { coverage }, world } = this.cluster
    const copy = readCopy(moment.entries, spec)
    const title = `at ${at}, ${JSON.stringify(query)} of ${JSON.stringify(spec)}`
    if (copy?.state !== "ready") return world.violate("I302", `${title} has read an index that is ${copy?.state}`)
    const matches = select(moment, spec, copy.id, query)
    const all = matches.map(({ key, modRevision }) => `${key}@${modRevision}`)
    const found = records.map(({ key, modRevision }) => `${spec.prefix}${key}@${modRevision}`)
    if (found.join() !== all.slice(0, query.limit).join() || (count ?? all.length) !== all.length) {
      world.violate("I302", `${title} returns ${found.join()} of ${count}, but there were ${all.join()}`)
    }
    if (found.length > 0) coverage.happened(typeof at === "number" ? "lookup with records" : "lookup in a transaction")
    for (const rule of listRules(moment, lookup, copy.id, matches.slice(0, query.limit))) coverage.happened(rule)
  }
}

const readCopy = (entries: Moment["entries"], spec: Spec): { readonly id: number; readonly state: string } | null =>
  JSON.parse(entries.get(writeCopyKey(spec))?.value ?? "null")
