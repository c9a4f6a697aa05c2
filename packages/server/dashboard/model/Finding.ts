/** A problem of a cluster, or a piece of advice. */

export interface Finding {
  readonly tone: "bad" | "warn" | "plain"
  readonly title: string
  /** The node's own words, shown as they are. */
  readonly report?: string | undefined
  /** Text in backticks is shown as code. */
  readonly remedy: string
}

const finding = (tone: Finding["tone"]) => (title: string, remedy: string, report?: string | null): Finding => ({
  tone,
  title,
  remedy,
  report: report ?? undefined
})

export const bad = finding("bad")
export const warn = finding("warn")
export const advice = finding("plain")
