/** Tells a run line by line, and leaves out what matters least. */
import { toLine } from "../service/Texts.ts"
import type { Happening, Journal } from "./Journal.ts"

export interface Line {
  readonly at: number
  readonly order: number
  readonly happening: Happening
  readonly text: string
  /** The number of lines that were left out before this one. */
  readonly skipped: number
}

/** A store call that takes longer gets one line for its beginning, and one for its end. */
const quickMs = 100

const toLines = (happening: Happening): ReadonlyArray<Line> => {
  const { at, end, kind, order, text } = happening
  const first = { at, order, happening, text: kind === "store" ? `${text} …` : text, skipped: 0 }
  // An ending without a text is that of the process.
  if (end === undefined || end.text === "") return [first]
  const last = {
    ...first,
    at: end.at,
    order: end.order,
    text: kind === "fault" ? end.text : `${toLine(text, 110)} → ${end.text}`
  }
  if (kind === "work" && end.isOk && text.startsWith("in lock")) return [first]
  return end.at - at < quickMs && (kind === "store" || (kind !== "fault" && end.order === order + 1))
    ? [last]
    : [first, last]
}

const isStep = ({ happening: { kind } }: Line): boolean => kind === "call" || kind === "fault" || kind === "failure"

/**
 * Steps come first, then the lines near them, above all notes and writes. Repeated lines, such as polls, come last, and
 * so does a program's output, which may have several lines for each request.
 */
const rankLines = (lines: ReadonlyArray<Line>): ReadonlyArray<number> => {
  const anchors = lines.flatMap((line, i) => isStep(line) ? [i] : [])
  const seen = new Set<string>()
  return lines.map((line, i) => {
    const { kind, node } = line.happening
    const isRepeated = seen.has(`${node} ${line.text}`)
    seen.add(`${node} ${line.text}`)
    const distance = Math.min(...anchors.map((anchor) => Math.abs(anchor - i)))
    const isWrite = kind === "store" && !/^(get|list|watch|[HM]?GET|EXISTS)/.test(line.text)
    const isMinor = isRepeated || kind === "output"
    return kind === "failure" ? -1 : distance * (isMinor ? 10 : 1) / (kind === "note" || isWrite ? 3 : 1)
  })
}

/** The indexes of the lines, without those that have been told twice since the last step. */
const dropPolls = (lines: ReadonlyArray<Line>): Array<number> => {
  const counts = new Map<string, number>()
  return lines.flatMap((line, i) => {
    const key = `${line.happening.node} ${line.text}`
    if (isStep(line)) counts.clear()
    counts.set(key, (counts.get(key) ?? 0) + 1)
    return counts.get(key)! > 2 ? [] : [i]
  })
}

export const selectLines = ({ happenings }: Journal, most: number): ReadonlyArray<Line> => {
  const lines = happenings.flatMap(toLines).sort((a, b) => a.order - b.order)
  const ranks = rankLines(lines)
  const kept = dropPolls(lines).sort((a, b) => ranks[a]! - ranks[b]!).slice(0, most).sort((a, b) => a - b)
  return kept.map((index, i) => ({ ...lines[index]!, skipped: index - (kept[i - 1] ?? -1) - 1 }))
}

/** The results that are a decision, and so cannot hold an id. */
const decision = /^(status \d+|true|false|null|nothing|ok)$/

/**
 * Who did what in which order, whether it succeeded, and what was decided. It has no other values and no output, since
 * a correct service may put ids into them that do not follow the seed.
 */
export const outlineStory = ({ happenings }: Journal): string =>
  happenings.filter(({ kind }) => kind !== "output" && kind !== "note").map(({ end, kind, node, text }) =>
    [kind, node, /\w*/.exec(text), end?.isOk, decision.exec(end?.text ?? "")?.[0]].join()
  ).join("\n")

export const showTime = (ms: number): string => `${(ms / 1000).toFixed(3)} s`

export const showSkipped = (count: number): string => `(${count} more ${count === 1 ? "line" : "lines"})`

const marks: Readonly<Record<Happening["kind"], string>> = {
  call: "",
  work: "  ",
  store: "  ",
  note: "  # ",
  output: "  # ",
  fault: "** ",
  failure: "!! "
}

/** The story may cut a warning, or leave it out. */
const repeatWarnings = ({ warnings }: Journal): string =>
  Array.from(warnings.values(), (message) => `\n\nWarning: ${message}`).join("")

export const tellStory = (journal: Journal): string =>
  selectLines(journal, 24).flatMap(({ at, happening: { kind, node }, skipped, text }) => [
    ...skipped === 0 ? [] : [`${" ".repeat(19)}${showSkipped(skipped)}`],
    `${showTime(at).padStart(11)}  ${node ?? "  "}  ${marks[kind]}${toLine(text, kind === "failure" ? 90 : 160)}`
  ]).join("\n") + repeatWarnings(journal)
