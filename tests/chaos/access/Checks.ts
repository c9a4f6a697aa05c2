/** Prints each step of a run with its result, and collects those that differ from what is expected. */
import { conclude, type Figure } from "../run/Report.ts"

export class Checks {
  readonly problems: Array<string> = []
  readonly figures: Array<Figure> = []
  private count = 0
  private readonly beganMs = performance.now()

  expect(step: string, result: string, expected: RegExp): void {
    const shown = result.trim().replace(/dkv_[\w-]{20,}/g, "dkv_…")
    this.count++
    console.log(`${step}${shown.length > 20 ? `\n${shown}`.replaceAll("\n", "\n    ") : ` → ${shown}`}`)
    if (!expected.test(result.trim())) this.problems.push(`${step}: expected ${expected}, not ${shown}`)
  }

  conclude(command: string): void {
    const { count, figures, problems } = this
    const seconds = (performance.now() - this.beganMs) / 1000
    conclude({ command, seed: null, seconds, figures, counts: { checks: count }, problems })
  }
}
