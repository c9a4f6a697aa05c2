/** Calls each action on each node at the end of a run, one call at a time. `Recovery.ts` judges the results. */
import { Exit } from "effect"
import { describeBriefly } from "../service/Errors.ts"
import type { Expiry } from "../service/Settling.ts"
import { readStatus, showSeconds, showValue } from "../service/Texts.ts"
import type { Journal, Probe, Round } from "./Journal.ts"
import { defaultSettleMs, type Settings } from "./Options.ts"
import type { ServiceProcess } from "./ServiceProcess.ts"
import type { Test } from "./Test.ts"

/** With `twice`, a failed probe causes a wait and a second round. A control repeats the rounds of another run. */
export type Probing = "never" | "once" | "twice" | ReadonlyArray<Round>

/** What the probes need of their run. */
export interface ProbedRun {
  readonly journal: Journal
  readonly settings: Settings
  readonly test: Test
  readonly findProcess: (node: string) => ServiceProcess
  readonly advance: (ms: number, isDone?: () => boolean) => Promise<boolean>
  readonly listExpiries: () => Promise<ReadonlyArray<Expiry>>
  readonly act: (node: string, action: string, n: number, onExit: (exit: Exit.Exit<unknown, unknown>) => void) => void
}

/** The longest TTL that is waited out, unless `settleMs` is longer. */
const maxExpiryMs = 600_000
/** A key is removed a little after its time. */
const expiryMarginMs = 2000

const probe = async (run: ProbedRun, node: string, action: string, n: number): Promise<Probe> => {
  const limitMs = Math.max(defaultSettleMs, run.settings.settleMs ?? 0)
  await run.advance(limitMs, () => run.findProcess(node).isServing)
  const process = run.findProcess(node)
  const happening = process.begin("call", `probe ${action}(${n})`)
  if (process.isServing) {
    run.act(node, action, n, (exit) => {
      if (Exit.isFailure(exit)) process.end(happening, describeBriefly(exit.cause), false)
      else process.end(happening, showValue(exit.value), (readStatus(exit.value) ?? 200) < 400)
    })
    await run.advance(limitMs, () => happening.end !== undefined)
  }
  process.end(happening, `no answer within ${showSeconds(limitMs)}`, false)
  return { action, node, happening, isOk: happening.end?.isOk === true }
}

const playRound = async (run: ProbedRun, firstN: number): Promise<ReadonlyArray<Probe>> => {
  const { journal, settings, test } = run
  const probes: Array<Probe> = []
  journal.isMuted = true
  journal.rounds.push({ at: journal.now(), firstN, probes })
  for (const node of settings.nodes) {
    for (const action of Object.keys(test.actions)) {
      if (journal.finding === null) probes.push(await probe(run, node, action, firstN + probes.length))
    }
  }
  return probes
}

const awaitExpiries = async (run: ProbedRun): Promise<void> => {
  const { settleMs = defaultSettleMs } = run.settings
  let waitMs = 0
  for (const { ms, text } of await run.listExpiries()) {
    if (ms <= Math.max(maxExpiryMs, settleMs)) waitMs = Math.max(waitMs, ms)
    else run.journal.longExpiry = `${text} in ${showSeconds(ms)}`
  }
  await run.advance(waitMs + expiryMarginMs + settleMs)
}

export const playProbes = async (run: ProbedRun, probing: Probing): Promise<void> => {
  const { journal } = run
  if (probing === "never" || journal.finding !== null) return
  if (typeof probing !== "string") {
    for (const { at, firstN } of probing) {
      await run.advance(Math.max(0, at - journal.now()))
      await playRound(run, firstN)
    }
    return
  }
  // A run without faults is its own control.
  if (journal.struck.length === 0) return
  const firstN = 1 + Math.max(0, ...journal.calls.map(({ n }) => n))
  const probes = await playRound(run, firstN)
  if (probing === "once" || probes.every(({ isOk }) => isOk)) return
  await awaitExpiries(run)
  await playRound(run, firstN + probes.length)
}
