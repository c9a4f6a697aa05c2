/**
 * Decides whether a service has recovered from the faults of a run.
 *
 * A failed probe proves nothing by itself, since a correct service may refuse a call: it is sold out, say. So two
 * controls repeat the run's calls without faults, one with the calls that failed and one without them. They make the
 * same probes at the same times. Only a probe that always fails in the run, and never in a control, is a finding.
 */
import { showSeconds } from "../service/Texts.ts"
import type { CallStep } from "./Contract.ts"
import { type Call, hasSucceeded, type Journal, type Probe } from "./Journal.ts"
import { type Plan, playRun, type Subject } from "./Run.ts"

const toStep = ({ action, happening, n }: Call, at: number): CallStep => ({
  at: Math.floor(at),
  node: happening.node!,
  call: action,
  n
})

/** A fault can delay a call's effect until its end. So the controls also differ in when they make a call. */
const listControls = ({ calls }: Journal): ReadonlyArray<ReadonlyArray<CallStep>> => [
  calls.map((call) => toStep(call, call.happening.at)),
  calls.filter(hasSucceeded).map((call) => toStep(call, call.happening.end!.at))
]

/** The result of the same action on the same node in each round. */
const listResults = ({ rounds }: Journal, { action, node }: Probe): ReadonlyArray<boolean> =>
  rounds.map(({ probes }) => probes.some((probe) => probe.action === action && probe.node === node && probe.isOk))

const countServingNodes = ({ rounds }: Journal, { action }: Probe): number =>
  rounds.at(-1)!.probes.filter((probe) => probe.action === action && probe.isOk).length

/** If as many nodes serve the action as in the control, the faults have only moved a role, such as a leader's. */
const confirms = (control: Journal, journal: Journal, probe: Probe): boolean =>
  control.finding === null && !listResults(control, probe).includes(false) &&
  countServingNodes(control, probe) > countServingNodes(journal, probe)

const findUnrecovered = async (subject: Subject, journal: Journal, settleMs: number): Promise<Probe | undefined> => {
  let suspects = journal.rounds.at(-1)?.probes.filter((probe) => !listResults(journal, probe).includes(true)) ?? []
  for (const steps of listControls(journal)) {
    if (suspects.length === 0) break
    const control = await playRun(subject, () => steps, settleMs, journal.rounds)
    suspects = suspects.filter((probe) => confirms(control, journal, probe))
  }
  return suspects[0]
}

const report = (journal: Journal, { action, happening, node }: Probe): void => {
  const { happenings, rounds } = journal
  const text = `${action} still fails on ${node} after the faults: ${happening.end!.text || "its process has ended"}`
  if (journal.longExpiry !== null) {
    return journal.warn(
      node,
      `recovery ${action}`,
      `${text}. It may recover once ${journal.longExpiry}; raise settleMs`
    )
  }
  // The other probes would push the cause out of the story.
  const probing = happenings.splice(happenings.indexOf(rounds[0]!.probes[0]!.happening))
  happenings.push(...probing.filter(({ order }) => order >= happening.order && order < happening.end!.order))
  const message = `the service does not recover: ${text}. Without the faults, the same call succeeds. ` +
    `If it needs more than ${showSeconds(rounds.at(-1)!.at - rounds[0]!.at)} to recover, raise settleMs.`
  journal.fail(node, { reason: "unrecovered", message, place: action })
}

/** Like `playRun`, and then checks the recovery. */
export const playAndProbe = async (subject: Subject, plan: Plan, settleMs: number): Promise<Journal> => {
  const journal = await playRun(subject, plan, settleMs, subject.settings.recovery ? "twice" : "never")
  const probe = journal.finding === null ? await findUnrecovered(subject, journal, settleMs) : undefined
  if (probe !== undefined) report(journal, probe)
  return journal
}

/** The same, but cheaper for runs that pass: it waits for a second probe only if the first is suspect. */
export const screen = async (subject: Subject, plan: Plan, settleMs: number): Promise<Journal> => {
  const journal = await playRun(subject, plan, settleMs, subject.settings.recovery ? "once" : "never")
  const isSuspect = journal.finding === null && await findUnrecovered(subject, journal, settleMs) !== undefined
  return isSuspect ? await playAndProbe(subject, () => journal.steps, settleMs) : journal
}
