/** The options of `explore`, checked and with their defaults. */
import { Predicate } from "effect"
import { randomInt } from "node:crypto"
import { checkChoice, checkCount, checkNames, demand } from "../service/Arguments.ts"
import { faultTexts } from "../service/Faults.ts"
import { isOfCommand } from "../service/Moments.ts"
import { activities, writes } from "../service/Observation.ts"
import type { ExploreOptions, Fault, Step } from "./Contract.ts"

export interface Settings extends Pick<ExploreOptions, "steps" | "settleMs" | "reportDir" | "signal"> {
  readonly runs: number
  readonly seed: number
  readonly recovery: boolean
  readonly nodes: ReadonlyArray<string>
  readonly faults: ReadonlyArray<Fault>
}

/** Time for the service's own timers and TTLs of up to a minute. */
export const defaultSettleMs = 70_000

/** Every heartbeat is simulated, so a day already takes about a minute. */
const longestMs = 86_400_000

const checkStep = (step: Step, index: number, nodes: ReadonlyArray<string>): Step => {
  const what = `steps[${index}]`
  const names = Predicate.hasProperty(step, "call") ? ["call", "n"] : ["fault", "ms", "when", "nth", "call"]
  checkNames(what, step, ["at", "node", ...names])
  checkCount(`${what}.at`, step.at, 0, longestMs)
  const needsNode = "call" in step || (step.when === undefined && !["crashAll", "isolateAll"].includes(step.fault))
  if (needsNode || step.node !== undefined) checkChoice(`in ${what}, the node`, step.node, nodes)
  if ("call" in step) {
    const { n = index + 1 } = step
    checkCount(`${what}.n`, n, 0)
    return { ...step, n }
  }
  checkChoice(`in ${what}, the fault`, step.fault, Object.keys(faultTexts))
  checkCount(`${what}.ms`, step.ms, 0, longestMs)
  checkCount(`${what}.nth`, step.nth ?? 1, 1)
  if ((step.when !== undefined || step.nth !== undefined) && !isOfCommand(String(step.when))) {
    checkChoice(`in ${what}, the moment`, step.when, [
      ...activities.flatMap((name) => [`before ${name}`, `after ${name}`]),
      ...writes.map((name) => `during ${name}`),
      "after note"
    ])
  }
  return { ...step }
}

export const readOptions = (options: ExploreOptions = {}): Settings => {
  checkNames("the options", options, [
    "runs",
    "seed",
    "steps",
    "nodes",
    "faults",
    "settleMs",
    "recovery",
    "reportDir",
    "signal"
  ])
  const allFaults = Object.keys(faultTexts) as ReadonlyArray<Fault>
  const { faults = allFaults.filter((fault) => fault !== "skew"), nodes: size = 3, runs = 100, steps } = options
  const { reportDir, seed = steps === undefined ? randomInt(1_000_000_000) : 1, settleMs, signal } = options
  const { recovery = steps === undefined } = options
  demand(typeof recovery === "boolean", "recovery must be true or false")
  checkCount("runs", runs, 1)
  checkCount("seed", seed, 0)
  checkCount("nodes", size, 1, 7)
  checkCount("settleMs", settleMs ?? 0, 0, longestMs)
  demand(Array.isArray(faults), 'faults must be an array such as ["crash", "freeze"]')
  for (const fault of faults) checkChoice("the fault", fault, allFaults)
  demand(steps === undefined || Array.isArray(steps), "steps must be an array of calls and faults")
  demand(reportDir === false || typeof (reportDir ?? "") === "string", "reportDir must be a path, or false")
  demand(signal === undefined || Predicate.hasProperty(signal, "throwIfAborted"), "signal must be an AbortSignal")
  const nodes = Array.from({ length: size }, (_, i) => `n${i + 1}`)
  const checked = steps?.map((step, i) => checkStep(step, i, nodes))
  return {
    runs: steps === undefined ? runs : 1,
    seed,
    nodes,
    faults,
    steps: checked,
    settleMs,
    recovery,
    reportDir,
    signal
  }
}
