/** Unions, intersections and differences of sorted sets. A plain set counts as one whose scores are 1. */
import type { Database } from "../keyspace/Database.ts"
import { type MemberSet, ranksBefore, type SortedSet } from "../keyspace/Values.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { fail } from "../protocol/Reply.ts"
import type { Client } from "../state/Client.ts"
import type { Args, Handler } from "../state/Command.ts"
import { Options } from "./arguments/Options.ts"
import { syntaxError, toChoice, toDouble, toInteger } from "./arguments/Parsing.ts"
import { combine, emptySet, type Operator, parseCardinalityLimit } from "./Sets.ts"
import type { Selection } from "./SortedSetRanges.ts"

type Source = SortedSet | MemberSet

/** Infinity minus infinity, or times zero, counts as zero. */
const orZero = (score: number): number => Number.isNaN(score) ? 0 : score

const aggregates: Record<"SUM" | "MIN" | "MAX", (total: number, score: number) => number> = {
  SUM: (total, score) => orZero(total + score),
  MIN: (total, score) => score < total ? score : total,
  MAX: (total, score) => score > total ? score : total
}

const readSources = (db: Database, options: Options, name: string): Array<Source> => {
  const count = toInteger(options.next())
  if (count < 1) fail(`at least 1 input key is needed for '${name}' command`)
  return options.take(count).map((key) => db.getIf(key, "set") ?? db.get(key, "zset") ?? emptySet)
}

const scoreIn = (source: Source, member: Bytes): number => source.type === "set" ? 1 : source.get(member)!.score

export const selectCombined = (client: Client, args: Args, operator: Operator, stores: boolean): Selection => {
  const options = new Options(args, stores ? 1 : 0)
  const sources = readSources(client.db, options, `z${operator}${stores ? "store" : ""}`)
  const terms = (operator === "diff" ? sources.slice(0, 1) : sources).map((source) => ({ source, weight: 1 }))
  let [aggregate, withScores] = [aggregates.SUM, false]
  while (options.remaining > 0) {
    if (!stores && options.accept("WITHSCORES")) withScores = true
    else if (operator === "diff") syntaxError()
    else if (options.accept("AGGREGATE")) aggregate = aggregates[toChoice(options.next(), "SUM", "MIN", "MAX")]
    else if (options.accept("WEIGHTS", terms.length)) {
      for (const term of terms) term.weight = toDouble(options.next(), "weight value is not a float")
    } else syntaxError()
  }
  const members = operator === "union" ? undefined : combine(client, operator, sources)
  const totals = new Map<Bytes, number>()
  // The rounding of a sum depends on its order. Redis begins with the smallest set.
  for (const { source, weight } of terms.sort((a, b) => a.source.size - b.source.size)) {
    for (const member of members ?? source.names) {
      client.server.timeLimit.step(1 + member.length)
      const [total, score] = [totals.get(member), weight * scoreIn(source, member)]
      if (total === undefined) totals.set(member, orZero(score))
      else totals.set(member, aggregate(total, operator === "union" ? orZero(score) : score))
    }
  }
  const items = Array.from(totals, ([member, score]) => ({ member, score }))
  return { items: items.sort((a, b) => ranksBefore(a, b) ? -1 : 1), withScores }
}

export const countIntersection: Handler = (client, args) => {
  const options = new Options(args, 0)
  const sources = readSources(client.db, options, "zintercard")
  return combine(client, "inter", sources, parseCardinalityLimit(options)).length
}
