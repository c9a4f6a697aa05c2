/** Plans a round: which variants of each part run, and in which order. */
import type { Part } from "./Parts.ts"
import type { Run } from "./Record.ts"
import type { Variant } from "./Variants.ts"

export interface History {
  readonly runs: ReadonlyMap<string, Run>
  /** Whether any of these files differs between that commit and the one under test. */
  readonly hasChanged: (files: ReadonlyArray<string>, commit: string) => boolean
}

const reasons = ["failed", "cited", "never ran", "compatibility", "oldest"] as const

export interface Turn {
  readonly part: Part
  readonly variant: Variant
  readonly reason: typeof reasons[number]
  /** When the part last had this turn, in ISO format, or empty. */
  readonly since: string
}

/** A part that has passed within this time belongs to the round in progress, so it does not go ahead again. */
const nightMs = 12 * 3_600_000

export const compareText = (a: string, b: string): number => Number(a > b) - Number(a < b)

/** The part's variants that ran longest ago first, without those that have passed with the files of today. */
export const listDue = ({ variants }: Part, { hasChanged, runs }: History): ReadonlyArray<Variant> =>
  variants.filter(({ files, name }) => {
    const run = runs.get(name)
    return files === undefined || run?.result !== "passed" || hasChanged(files, run.commit)
  }).sort((a, b) => compareText(runs.get(a.name)?.endedAt ?? "", runs.get(b.name)?.endedAt ?? ""))

/** Failed variants run in addition to the others, so that one which keeps failing does not stop the rotation. */
const listTurns = (part: Part, history: History): ReadonlyArray<Turn> => {
  const { runs } = history
  const { failed = [], passed = [] } = Object.groupBy(
    listDue(part, history),
    ({ name }) => runs.get(name)?.result ?? "passed"
  )
  const lastPasses = part.variants.map(({ name }) => runs.get(name))
    .map((run) => run?.result === "passed" ? run.endedAt : "").sort().slice(-part.perRound)
  const findReason = ({ name }: Variant, since: string): Turn["reason"] => {
    if (Date.parse(since) > Date.now() - nightMs) return "oldest"
    return part.priority === "cited" || runs.has(name) ? part.priority ?? "oldest" : "never ran"
  }
  return [
    ...failed.map((variant): Turn => ({ part, variant, reason: "failed", since: runs.get(variant.name)!.endedAt })),
    ...passed.slice(0, part.perRound).map((variant, i): Turn => {
      const since = lastPasses[i]!
      return { part, variant, reason: findReason(variant, since), since }
    })
  ]
}

export const planRound = (parts: ReadonlyArray<Part>, history: History): ReadonlyArray<Turn> =>
  parts.flatMap((part) => listTurns(part, history))
    .sort((a, b) => reasons.indexOf(a.reason) - reasons.indexOf(b.reason) || compareText(a.since, b.since))

export const estimateSeconds = ({ minutes = 10, name }: Variant, runs: History["runs"]): number =>
  runs.get(name)?.seconds ?? 60 * minutes
