/** Decides whether a check catches a mutant: it must fail with the mutant, and pass without it in the same copy. */
import { type Check, type Outcome, runCheck } from "./Checks.ts"
import type { Changes, TreeCopy } from "./TreeCopy.ts"

export interface Verdict extends Omit<Outcome, "result"> {
  /** With "broken", the run says nothing about the mutant. */
  readonly result: "caught" | "not caught" | "broken"
}

export interface AppliedMutant {
  readonly changes: Changes
  /** True if a timeout counts as a catch. */
  readonly hangs: boolean
}

type Control = Outcome & { readonly ms: number }

/** A mutant gets three times as long as its control run, and this much for a test that waits in vain. */
const extraMs = 200_000

const reportBroken = ({ detail, result }: Control): Verdict => ({
  result: "broken",
  detail: `without the mutant: ${result}: ${detail}`
})

export class Judge {
  readonly copy: TreeCopy
  readonly #limitMs: number
  readonly #controls = new Map<string, Control>()

  constructor(copy: TreeCopy, limitMs: number) {
    this.copy = copy
    this.#limitMs = limitMs
  }

  /** Runs the check without a mutant, once for all mutants. */
  async control(check: Check): Promise<Control> {
    const key = JSON.stringify(check)
    const began = performance.now()
    const control = this.#controls.get(key) ??
      { ...await this.#run(check, new Map(), this.#limitMs), ms: performance.now() - began }
    this.#controls.set(key, control)
    return control
  }

  /** `lastKiller` is a part of the check. It is tried first, since that is faster. */
  async judge(mutant: AppliedMutant, check: Check, lastKiller?: Check): Promise<Verdict> {
    const first = lastKiller === undefined ? undefined : await this.judge(mutant, lastKiller)
    if (first?.result === "caught") return first
    // Of hundreds of seeds, only the one that fails needs a control run.
    const before = check.kind === "seeds" ? undefined : await this.control(check)
    if (before !== undefined && before.result !== "passed") return reportBroken(before)
    const outcome = await this.#run(check, mutant.changes, 3 * (before?.ms ?? 0) + extraMs)
    const { detail, killer = check, result } = outcome
    if (result === "passed") return { result: "not caught", detail }
    if (result === "not run") return { result: "broken", detail: `nothing ran with the mutant: ${detail}` }
    const control = before ?? await this.control(killer)
    if (control.result !== "passed") return reportBroken(control)
    return result === "failed" || mutant.hangs
      ? { ...outcome, result: "caught" }
      : { result: "broken", detail: `a timeout counts only for a mutant with a line "hangs": ${detail}` }
  }

  #run(check: Check, changes: Changes, limitMs: number): Promise<Outcome> {
    return this.copy.withChanges(changes, () => runCheck(this.copy.root, check, limitMs))
  }
}
