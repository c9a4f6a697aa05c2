/** What a store and its caller did last. Real stores never repeat a run exactly, so a failure must explain itself. */
import { inspect } from "node:util"
import type { LogEntry } from "../../src/index.ts"

const keptLines = 200
const brief = { depth: 3, maxStringLength: 80, maxArrayLength: 8, breakLength: Infinity, compact: true } as const

const stamp = (text: string): string => `${new Date().toISOString()} ${text}`

export class Timeline {
  private step = "before the first step"
  private readonly calls: Array<string> = []
  private readonly logged: Array<string> = []
  private readonly open = new Set<{ readonly line: string }>()

  readonly log = ({ fields, level, message }: LogEntry): void => {
    this.keep(this.logged, `${level} ${message} ${inspect(fields, brief)}`)
  }

  beginStep(step: string): void {
    this.step = stamp(step)
  }

  /** Returns the function that takes the call's result or error. */
  beginCall(name: string, args: ReadonlyArray<unknown>): (outcome: unknown) => void {
    const call = { line: this.keep(this.calls, `${name} with ${inspect(args, brief).slice(0, 300)}`) }
    this.open.add(call)
    return (outcome) => {
      this.open.delete(call)
      const text = outcome instanceof Error ? `${outcome} ${inspect({ ...outcome }, brief)}` : inspect(outcome, brief)
      this.keep(this.calls, `${name} gave ${text.slice(0, 300)}`)
    }
  }

  describe(): string {
    return [
      `The last step began at ${this.step}`,
      "Calls without an answer:",
      ...Array.from(this.open, ({ line }) => line).slice(0, keptLines),
      "The last calls:",
      ...this.calls,
      "The store's log:",
      ...this.logged
    ].join("\n")
  }

  private keep(lines: Array<string>, text: string): string {
    const line = stamp(text)
    if (lines.push(line) > keptLines) lines.shift()
    return line
  }
}
