/** Looks for fewer and simpler steps that fail in the same check. */
import { pastLeaseMs, pastTimeoutMs } from "../service/Faults.ts"
import type { Step } from "./Contract.ts"
import type { Journal } from "./Journal.ts"

type Steps = ReadonlyArray<Step>

const maxRuns = 300

/** Steps that can only go together, such as a deposit and its withdrawal. */
const listWithoutPairs = (steps: Steps): ReadonlyArray<Steps> =>
  steps.length <= 4 || steps.length > 12
    ? []
    : steps.flatMap((_, i) => steps.slice(0, i).map((_, j) => steps.toSpliced(i, 1).toSpliced(j, 1)))

const listSimplerFaults = (steps: Steps): ReadonlyArray<Steps> =>
  steps.flatMap((step, i) => {
    if ("call" in step) return []
    const { nth, ...first } = step
    const shorter = [2000, pastTimeoutMs, pastLeaseMs].filter((ms) => ms < step.ms).map((ms) => ({ ...step, ms }))
    return [...nth === undefined ? [] : [first], ...shorter].map((simpler) => steps.with(i, simpler))
  })

const beginEarlier = (steps: Steps): Steps => {
  const idleMs = Math.max(0, Math.min(...steps.map(({ at }) => at)) - 1000)
  return steps.map((step) => ({ ...step, at: step.at - idleMs }))
}

const renumber = (steps: Steps): Steps => {
  let n = 0
  return steps.map((step) => "call" in step ? { ...step, n: ++n } : step)
}

export const shrink = async (failed: Journal, play: (steps: Steps) => Promise<Journal>): Promise<Journal> => {
  let best = failed
  const tried = new Set([JSON.stringify(failed.steps)])
  const takeFirst = async (...candidates: ReadonlyArray<Steps>): Promise<void> => {
    for (const steps of candidates) {
      const key = JSON.stringify(steps)
      if (tried.has(key) || tried.size > maxRuns) continue
      tried.add(key)
      const journal = await play(steps)
      if (journal.failsLike(failed)) return void (best = journal)
    }
  }
  await takeFirst(best.steps.filter(({ at }) => at <= failed.happenings.at(-1)!.at))
  await takeFirst(best.steps.filter((step) => "call" in step))
  for (let before: Journal | undefined; before !== best;) {
    before = best
    for (let size = Math.ceil(best.steps.length / 3); size >= 1; size >>= 1) {
      for (let i = best.steps.length - size; i >= 0; i -= size) await takeFirst(best.steps.toSpliced(i, size))
    }
    if (before === best) await takeFirst(...listSimplerFaults(best.steps), ...listWithoutPairs(best.steps))
  }
  await takeFirst(beginEarlier(best.steps))
  await takeFirst(renumber(best.steps))
  return best
}
