/** What all runs of an exploration have reached. */
import { describeError, isOutage, nameError } from "../service/Errors.ts"
import type { ExploreReport } from "./Contract.ts"
import type { Journal } from "./Journal.ts"

const increase = (counts: Map<string, number>, name: string, by: number = 1): void =>
  void counts.set(name, (counts.get(name) ?? 0) + by)

export class Counts {
  actions: ReadonlyArray<string> = []
  readonly #succeeded = new Map<string, number>()
  readonly #failed = new Map<string, number>()
  readonly #faults = new Map<string, number>()
  readonly #errors = new Map<string, number>()
  readonly #sometimes = new Map<string, number>()
  /** An error of each action, if possible one that no fault explains. */
  readonly #examples = new Map<string, string>()
  readonly #warnings = new Map<string, string>()
  #runs = 0
  #undecided = 0

  add({ calls, isUndecided, sometimes, struck, warnings }: Journal): void {
    this.#runs++
    if (isUndecided) this.#undecided++
    for (const [place, message] of warnings) this.#warnings.set(place, message)
    for (const fault of struck) increase(this.#faults, fault)
    for (const [text, held] of sometimes) increase(this.#sometimes, text, held ? 1 : 0)
    for (const { action, answer, failure } of calls) {
      increase(answer === undefined ? this.#failed : this.#succeeded, action)
      if (failure === undefined) continue
      increase(this.#errors, nameError(failure.error) || "other")
      if (!this.#examples.has(action) || !isOutage(failure.error)) {
        this.#examples.set(action, describeError(failure.error))
      }
    }
  }

  listFailingActions(): ReadonlyArray<string> {
    return [...this.#failed].filter(([action]) => !this.#succeeded.has(action)).map(([action, count]) =>
      `the action ${action} never succeeded in ${count} calls: ${this.#examples.get(action) ?? "its process ended"}`
    )
  }

  listUnmetConditions(): ReadonlyArray<string> {
    return [...this.#sometimes].filter(([, count]) => count === 0)
      .map(([text]) => `sometimes(…, ${JSON.stringify(text)}) never held in ${this.#runs} runs`)
  }

  toReport(seed: number): ExploreReport {
    return {
      seed,
      runs: this.#runs,
      actions: Object.fromEntries(this.actions.map((name) => [
        name,
        { succeeded: this.#succeeded.get(name) ?? 0, failed: this.#failed.get(name) ?? 0 }
      ])),
      faults: Object.fromEntries(this.#faults),
      errors: Object.fromEntries(this.#errors),
      sometimes: Object.fromEntries(this.#sometimes),
      undecided: this.#undecided,
      warnings: [...this.#warnings.values()]
    }
  }
}
