/** The results of all calls of one kind. */
import { createHistogram } from "node:perf_hooks"

/** The JSON form. */
export interface TallyJson {
  readonly count: number
  readonly perSecond: number
  /** The number of failed calls by error code. The other figures do not include them. */
  readonly errors: Readonly<Record<string, number>>
  readonly latencyMs: Readonly<Record<"p50" | "p90" | "p99" | "p999" | "max", number>>
}

export class Tally {
  /** The latencies of successful calls, in microseconds. */
  readonly #latencies = createHistogram()
  readonly #errors = new Map<string, number>()

  succeeded(ms: number): void {
    // The histogram accepts only whole numbers from 1.
    this.#latencies.record(Math.max(1, Math.round(ms * 1000)))
  }

  failed(code: string): void {
    this.#errors.set(code, (this.#errors.get(code) ?? 0) + 1)
  }

  get successes(): number {
    return this.#latencies.count
  }

  get failures(): number {
    return [...this.#errors.values()].reduce((sum, count) => sum + count, 0)
  }

  /** A percentile of the latencies, in milliseconds; 0 if no call succeeded. */
  percentileMs(percent: number): number {
    return this.#latencies.percentile(percent) / 1000
  }

  json(seconds: number): TallyJson {
    return {
      count: this.successes,
      perSecond: Math.round(10 * this.successes / seconds) / 10,
      errors: Object.fromEntries([...this.#errors].toSorted(([a], [b]) => a < b ? -1 : 1)),
      latencyMs: {
        p50: this.percentileMs(50),
        p90: this.percentileMs(90),
        p99: this.percentileMs(99),
        p999: this.percentileMs(99.9),
        max: this.percentileMs(100)
      }
    }
  }
}
