/** What all runs of an exploration have reached. */
import { describeError, isOutage, nameError } from "../service/Errors.ts"
import type { ExploreReport } from "./Contract.ts"
import { hasSucceeded, type Journal } from "./Journal.ts"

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
  readonly #jobs = new Map<string, { succeeded: number; failed: number }>()
  readonly #jobErrors = new Map<string, string>()
  #runs = 0
  #undecided = 0

  add({ attempts, calls, isUndecided, sometimes, struck, warnings }: Journal): void {
    this.#runs++
    if (isUndecided) this.#undecided++
    for (const [place, message] of warnings) this.#warnings.set(place, message)
    for (const fault of struck) increase(this.#faults, fault)
    for (const [text, held] of sometimes) increase(this.#sometimes, text, held ? 1 : 0)
    for (const { failure, queue } of attempts) {
      const counts = this.#jobs.get(queue) ?? { succeeded: 0, failed: 0 }
      counts[failure === undefined ? "succeeded" : "failed"]++
      this.#jobs.set(queue, counts)
      if (failure !== undefined && !this.#jobErrors.has(queue)) this.#jobErrors.set(queue, describeError(failure.error))
    }
    for (const call of calls) {
      const { action, failure } = call
      increase(hasSucceeded(call) ? this.#succeeded : this.#failed, action)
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

  #listFailingHandlers(): ReadonlyArray<string> {
    return [...this.#jobs].filter(([, { succeeded }]) => succeeded === 0).map(([queue, { failed }]) =>
      `the handler of ${queue} never succeeded in ${failed} attempts: ${this.#jobErrors.get(queue)}`
    )
  }

  toReport(seed: number): ExploreReport {
    return {
      seed,
      runs: this.#runs,
      actions: Object.fromEntries(this.actions.map((name) => [
        name,
        { succeeded: this.#succeeded.get(name) ?? 0, failed: this.#failed.get(name) ?? 0 }
      ])),
      jobs: Object.fromEntries(this.#jobs),
      faults: Object.fromEntries(this.#faults),
      errors: Object.fromEntries(this.#errors),
      sometimes: Object.fromEntries(this.#sometimes),
      undecided: this.#undecided,
      warnings: [...this.#warnings.values(), ...this.#listFailingHandlers()]
    }
  }
}
