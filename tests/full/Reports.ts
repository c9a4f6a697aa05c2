/** The texts of `--list` and `--status`. */
import type { Part } from "./Parts.ts"
import { formatRun } from "./Record.ts"
import { compareText, estimateSeconds, type History, listDue, planRound } from "./Round.ts"
import type { Variant } from "./Variants.ts"

/** A line for each run of the next round, and their sum. */
export const describeRound = (parts: ReadonlyArray<Part>, history: History): ReadonlyArray<string> => {
  const { runs } = history
  const round = planRound(parts, history)
  const lines = round.map(({ part, reason, variant }) => {
    const minutes = `${runs.has(variant.name) ? "" : "~"}${Math.ceil(estimateSeconds(variant, runs) / 60)} min`
    const rotation = part.variants.length > 1 ? ` (${part.perRound} of ${part.variants.length} in ${part.name})` : ""
    const columns = [`${variant.name}${rotation}`.padEnd(56), reason.padEnd(13), minutes.padStart(7)]
    return [...columns, variant.commands.join("; ")].join("  ")
  })
  const sumHours = (turns: typeof round): string =>
    (turns.reduce((sum, { variant }) => sum + estimateSeconds(variant, runs), 0) / 3600).toFixed(1)
  const estimated = round.filter(({ variant }) => !runs.has(variant.name))
  return [
    ...lines,
    `${round.length} runs take ${sumHours(round)} hours, of which ${sumHours(estimated)} are estimates (~)`
  ]
}

/** What has failed, has changed files or lacks its round since the release, and the variant that has waited longest. */
export const describeStatus = (
  parts: ReadonlyArray<Part>,
  history: History,
  release: { readonly version: string; readonly atMs: number }
): ReadonlyArray<string> => {
  const { runs } = history
  const describe = (name: string): string => {
    const run = runs.get(name)
    return run === undefined ? `${name.padEnd(40)} never ran` : formatRun(name, run)
  }
  const open = parts.map((part) => {
    const due = listDue(part, history)
    const isRecent = ({ name }: Variant): boolean => Date.parse(runs.get(name)?.endedAt ?? "") > release.atMs
    const failed = due.filter(({ name }) => runs.get(name)?.result === "failed")
    const lacking = Math.max(0, part.perRound - part.variants.filter(isRecent).length)
    return (failed.length > 0 ? failed : due.filter(({ files }, i) => i < lacking || files !== undefined))
      .map(({ name }) => name)
  }).filter((names) => names.length > 0)
  const waiting = parts.flatMap((part) => listDue(part, history)).map(({ name }) => name)
    .sort((a, b) => compareText(runs.get(a)?.endedAt ?? "", runs.get(b)?.endedAt ?? ""))
  const { never = [], ran = [] } = Object.groupBy(waiting, (name) => runs.has(name) ? "ran" : "never")
  return [
    ...open.flat().map(describe),
    `${open.length} of ${parts.length} parts have not passed since ${release.version}`,
    ...never.length > 0 ? [`${never.length} variants never ran, such as ${never[0]}`] : [],
    ...ran.slice(0, 1).map((name) => `The oldest variant is ${name}, which ran at ${runs.get(name)!.endedAt}`)
  ]
}
