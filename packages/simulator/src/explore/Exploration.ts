/** `@distkv/simulator/internal/explore`: the runs of one exploration, for both APIs. */
import { demand } from "../service/Arguments.ts"
import { ExplorationFailed, type ExploreOptions, type ExploreReport, type Step } from "./Contract.ts"
import { Counts } from "./Counts.ts"
import { reportFailure } from "./Failure.ts"
import type { Journal } from "./Journal.ts"
import { defaultSettleMs, readOptions, type Settings } from "./Options.ts"
import { Planner } from "./Planner.ts"
import { playAndProbe, screen } from "./Recovery.ts"
import { type Plan, playRun, type Subject } from "./Run.ts"
import { shrink } from "./Shrinking.ts"
import { outlineStory } from "./Story.ts"
import type { Api } from "./Test.ts"

export { checkNames, demand } from "../service/Arguments.ts"
export { findDecodeFailures, isOutage, isProgrammingError } from "../service/Errors.ts"
export type { Traits } from "../service/Moments.ts"
export type { Expiry } from "../service/Settling.ts"
export { showValue, toLine } from "../service/Texts.ts"
export { adoptPromise, type Computation } from "./Computations.ts"
export { currentOwner, intercept, nodeRealm, realms, redefine, syncImports, type Undo } from "./Globals.ts"
export type { Happening } from "./Journal.ts"
export type { ServiceProcess } from "./ServiceProcess.ts"
export type { Api }

/** Idle time costs most of a run, so only one run in this many has it, until `verify` turns out to need it. */
const settleEvery = 7

const replay = (subject: Subject, steps: ReadonlyArray<Step>): Promise<Journal> =>
  playAndProbe(subject, () => steps, subject.settings.settleMs ?? defaultSettleMs)

/** A failure with more steps than this, or with several faults, has probably taken a detour. */
const fewSteps = 5
const detourRuns = 40

/** Shrinks a failure. If it stays long, this looks for another way to it, with only the actions that it needs. */
const simplify = async (subject: Subject, failed: Journal): Promise<Journal> => {
  const { settings } = subject
  // A failure during the steps does not need the time after them.
  const lastAt = Math.max(...failed.steps.map((step) => step.at + ("ms" in step ? step.ms : 0)))
  const isEarly = failed.finding?.reason === "model" || failed.happenings.at(-1)!.at <= lastAt
  const settleMs = settings.settleMs ?? (isEarly ? 0 : defaultSettleMs)
  const play = (plan: Plan): Promise<Journal> =>
    failed.rounds.length > 0 ? playAndProbe(subject, plan, settleMs) : playRun(subject, plan, settleMs, "never")
  const shrinkRun = (journal: Journal): Promise<Journal> => shrink(journal, (steps) => play(() => steps))
  let best = await shrinkRun(failed)
  const actions = [...new Set(best.calls.map(({ action }) => action))]
  const planner = new Planner(settings)
  let shrinks = actions.length === 0 ? 0 : 3
  for (
    let run = 0;
    run < detourRuns && shrinks > 0 && (best.steps.length > fewSteps || best.struck.length > 1);
    run++
  ) {
    const journal = await play((outline) => planner.draw(run, { ...outline, actions }))
    if (journal.finding === null) planner.learn(journal)
    if (!journal.failsLike(failed)) continue
    shrinks--
    const other = await shrinkRun(journal)
    if (other.steps.length < best.steps.length) best = other
  }
  return best
}

/** False if a run that has passed now fails or goes differently. Then state outlives the runs. */
const stillPasses = async (subject: Subject, passed: Journal | undefined): Promise<boolean> => {
  if (passed === undefined) return true
  const again = await replay(subject, passed.steps)
  return again.finding === null && outlineStory(again) === outlineStory(passed)
}

/** `first` is the first run of the exploration, if that has passed. */
const explain = async (
  subject: Subject,
  [failed, again]: readonly [Journal, Journal],
  run: number,
  first: Journal | undefined
): Promise<ExplorationFailed> => {
  const { settings } = subject
  const origin = settings.steps === undefined ? `Found in run ${run + 1}` : "Found with the given steps"
  if (!again.failsLike(failed)) return reportFailure(settings, failed, origin, "otherResult")
  // Each further run would do the real I/O again.
  if (settings.steps !== undefined || failed.finding?.reason === "io") return reportFailure(settings, again, origin)
  if (!await stillPasses(subject, first)) return reportFailure(settings, failed, origin, "earlierRuns")
  const shrunk = await simplify(subject, again)
  const repeats = (await replay(subject, shrunk.steps)).failsLike(shrunk)
  // The failure is true, but the runs of the shrinking may have caused the shorter one.
  if (!await stillPasses(subject, first)) return reportFailure(settings, again, origin)
  return reportFailure(
    settings,
    shrunk,
    `${origin}, and shrunk from ${failed.steps.length} steps to ${shrunk.steps.length}`,
    repeats ? undefined : "otherResult"
  )
}

/** Given steps are one case. It need not meet every condition, and its faults may fail all of its calls. */
const checkReached = ({ seed, steps }: Settings, counts: Counts): void => {
  const lacks = [
    ...steps?.some((step) => "fault" in step) ? [] : counts.listFailingActions(),
    ...steps === undefined ? counts.listUnmetConditions() : []
  ]
  if (lacks.length === 0) return
  const message = `${
    lacks.join("\n")
  }\n\nNo run has failed, but that proves nothing about this case. The seed was ${seed}.`
  throw new ExplorationFailed(message, { reason: "unreached", seed, steps: [], reportFile: null })
}

export const runExploration = async (
  api: Api,
  makeTest: Subject["makeTest"],
  options: ExploreOptions | undefined
): Promise<ExploreReport> => {
  demand(typeof makeTest === "function", "explore needs a function that makes the test: () => ({ service, actions })")
  const settings = readOptions(options)
  const subject = { api, makeTest, settings }
  const [planner, counts] = [new Planner(settings), new Counts()]
  let needsTime = settings.settleMs !== undefined
  let first: Journal | undefined
  for (let run = 0; run < settings.runs; run++) {
    const plan: Plan = (outline) => {
      counts.actions = outline.actions
      return settings.steps ?? planner.draw(run, outline)
    }
    const isShort = !needsTime && run % settleEvery !== 0
    let journal = await screen(subject, plan, isShort ? 0 : settings.settleMs ?? defaultSettleMs)
    if (journal.finding !== null && isShort && journal.rounds.length > 0) journal = await replay(subject, journal.steps)
    else if (journal.finding !== null && isShort && journal.hasBegunVerify) {
      const { steps } = journal
      const again = await playRun(subject, () => steps, 0, "never")
      if (!again.failsLike(journal)) throw await explain(subject, [journal, again], run, first)
      needsTime = true
      journal = await replay(subject, steps)
    }
    if (journal.finding !== null) {
      throw await explain(subject, [journal, await replay(subject, journal.steps)], run, first)
    }
    first ??= journal
    counts.add(journal)
    planner.learn(journal)
  }
  checkReached(settings, counts)
  return counts.toReport(settings.seed)
}
