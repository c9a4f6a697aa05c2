/** Counts the work of three nodes for one call. Unlike timing, that shows a change of 1 %, also on a busy machine. */
import { Violation } from "@distkv/harness"
import { type Compared, isRegression, maxRatio, needRow, tabulateTop, tabulateTotals } from "../meter/Comparison.ts"
import type { Result } from "../meter/Counts.ts"
import { type RowName, rowNames } from "../meter/Rows.ts"
import { findResult, isSaved, readSaved, type Setup } from "../meter/Subjects.ts"
import { type Options, select } from "../Options.ts"
import { reporter, type Table } from "../report/Report.ts"
import { withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"

/** By default, the rows are those of a saved result, or else all. */
const selectRows = ({ against, of, rows }: Options): ReadonlyArray<RowName> => {
  const saved = [of, against].filter(isSaved).map(readSaved)
  const names = select("--rows", rowNames, rows ?? (saved[0] && Object.keys(saved[0].rows)))
  for (const result of saved) for (const name of names) needRow(result, name)
  return names
}

const listNotes = (now: Result, before: Result | undefined): ReadonlyArray<string> => [
  "the figures are for one call, job or idle second; the cost weighs the counts, in about microseconds",
  `counted with ${now.conditions}`,
  ...before === undefined || before.conditions === now.conditions
    ? []
    : [`unreliable: ${before.subject} was counted with ${before.conditions}`]
]

const measure = async (folder: string, options: Options): Promise<void> => {
  const { again, against, of = options.packed, quick, top } = options
  const names = selectRows(options)
  const setup: Setup = { again, folder, plan: { names, isQuick: quick } }
  const { print, save } = reporter("meter", meter.title, options)
  const before = against === undefined ? undefined : await findResult(against, setup)
  const now = await findResult(of, setup)
  const rows = names.map((name): Compared => ({
    name,
    now: needRow(now, name),
    before: before && needRow(before, name)
  }))
  const explain = (row: Compared): ReadonlyArray<Table> =>
    top === undefined ? tabulateTop(row, 5).slice(0, 2) : tabulateTop(row, top)
  const totals = tabulateTotals(before ? `${now.subject}, and its ratio to ${before.subject}` : now.subject, rows)
  print(save({ notes: listNotes(now, before), tables: [...rows.flatMap(explain), totals], charts: [], raw: now }))
  const worse = rows.filter(isRegression).map(({ name }) => name)
  if (worse.length > 0 && !quick) {
    throw new Violation(`above ${maxRatio} times the cost of ${against}: ${worse.join(", ")}`)
  }
}

export const meter: Section = {
  name: "meter",
  title: "The counted work of a call",
  about: "instructions, cold cache lines and system calls for a call, and what has changed since a commit (--against)",
  run: (options) => withTestbed(options, ({ folder }) => measure(folder, options))
}
