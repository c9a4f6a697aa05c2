/** Plays one row: its capacity, each multiple of that, and callers that retry. */
import { maximum, readMemory, Violation } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { whole } from "../report/Summary.ts"
import type { Tally } from "./caller.ts"
import { checkNodes, checkTickets, checkWrites } from "./Checks.ts"
import { ask, type Deployment } from "./Deployment.ts"
import { formatErrors, formatStage, type RowResult, type Speed, type Stage } from "./Figures.ts"
import { bursts, holdLock, type Load, loads, prefixes } from "./Loads.ts"

export interface Plan {
  readonly factors: ReadonlyArray<number>
  readonly stageMs: number
  readonly warmUpMs: number
  readonly millicores: number
}

export interface Play {
  readonly deployment: Deployment
  readonly plan: Plan
  readonly result: RowResult
  readonly say: (line: string) => void
  readonly fail: (...violations: ReadonlyArray<string>) => void
  /** Reports a lack of progress, which fails the row only inside the envelope. */
  readonly failIfPromised: (...violations: ReadonlyArray<string>) => void
}

type Observed = Pick<Stage, "bystanderMs" | "bystanderErrors" | "anonymousMiB">

/** Progress is promised up to this load, with at least this CPU time. Beyond that, only safety is checked. */
export const envelope = { factor: 3, millicores: 500 } as const

/** Calls have this long to end, and a backlog to drain. */
const limitMs = 60_000
const recoveryMs = 5000

const sum = <Field extends string>(all: ReadonlyArray<Record<NoInfer<Field>, number>>, field: Field): number =>
  all.reduce((total, one) => total + one[field], 0)

const sumErrors = (tallies: ReadonlyArray<Tally>): Tally["errors"] => {
  const all: Tally["errors"] = {}
  for (const [code, n] of tallies.flatMap(({ errors }) => Object.entries(errors))) all[code] = (all[code] ?? 0) + n
  return all
}

/** During `work`, the bystander writes four times a second, and the nodes' memory is sampled. */
const observe = async <A>({ deployment, fail }: Play, load: Load, work: Promise<A>): Promise<A & Observed> => {
  const { kv, pids, write } = deployment
  const seen = { bystanderMs: 0, bystanderErrors: 0, anonymousMiB: 0 }
  const writes: Array<Promise<unknown>> = []
  const timer = setInterval(() => {
    seen.anonymousMiB = maximum([seen.anonymousMiB, ...pids.map((pid) => readMemory(pid).anonymous / 2 ** 20 || 0)])
    const began = performance.now()
    const empties = load === loads["ranges"] && writes.length % 4 === 0
    const call = empties ? kv!.deleteRange({ prefix: prefixes.range }) : write(`bystander/${writes.length}`)
    writes.push(
      call.catch(() => seen.bystanderErrors++)
        .then(() => seen.bystanderMs = Math.max(seen.bystanderMs, performance.now() - began))
    )
  }, 250)
  const result = await work.finally(() => clearInterval(timer))
  const answers = await Promise.race([Promise.all(writes), sleep(limitMs, null, { ref: false })])
  if (answers === null) fail("a write of the bystander stayed unanswered")
  return { ...result, ...seen }
}

const measure = async ({ deployment }: Play, load: Load, ms: number): Promise<Speed> => {
  const tallies = await ask(deployment.callers, "measure", load.callers, ms)
  const good = sum(tallies, "good")
  const perSecond = 1000 * good / maximum(tallies.map((one) => one.ms))
  return { perSecond, meanMs: sum(tallies, "goodMs") / good, errors: sumErrors(tallies) }
}

const settle = async ({ deployment, fail }: Play): Promise<Pick<Stage, "unknown" | "errors">> => {
  const tallies = await ask(deployment.callers, "settle", 0, limitMs)
  if (sum(tallies, "pending") > 0) fail(`${sum(tallies, "pending")} calls stayed unanswered for ${limitMs / 1000} s`)
  return { unknown: sum(tallies, "unknown") / Math.max(1, sum(tallies, "sent")), errors: sumErrors(tallies) }
}

const playStage = async (
  play: Play,
  load: Load,
  capacity: Speed,
  factor: number
): Promise<Omit<Stage, keyof Observed>> => {
  const { deployment: { callers }, plan: { stageMs } } = play
  const rates = await ask(callers, "offer", factor * capacity.perSecond / callers.length, stageMs)
  const after = factor === 1 ? null : await sleep(recoveryMs).then(() => measure(play, load, Math.min(2000, stageMs)))
  return {
    factor,
    capacity,
    offered: sum(rates, "offered"),
    goodput: sum(rates, "goodput"),
    after,
    ...await settle(play)
  }
}

/**
 * The best rate so far may be that of two seconds in which a shared machine was twice as fast. Half of it would then
 * be the whole capacity, and no backlog could drain. A rate below half of the best is not the machine's doing.
 */
const measureSustained = async (play: Play, load: Load, best: Speed): Promise<number> =>
  Math.max(best.perSecond / 2, (await measure(play, load, play.plan.stageMs / 2)).perSecond)

/** Four times the capacity for 2.5 s leaves more work than fits in a deadline, so that calls fail. */
const playRetries = async (play: Play, load: Load, best: Speed): Promise<{ readonly outcome: string }> => {
  const { callers } = play.deployment
  const perSecond = await measureSustained(play, load, best)
  const offer = async (factor: number, ms: number): Promise<number> =>
    sum(await ask(callers, "offer", factor * perSecond / callers.length, ms), "pending")
  await ask(callers, "retry")
  const backlog = await offer(4, Math.min(2500, play.plan.stageMs))
  const [began, usual] = [performance.now(), Math.max(load.callers * callers.length, perSecond / 4)]
  let left = Infinity
  while (left > usual && performance.now() < began + limitMs) left = await offer(0.5, 1000)
  const course = `at a capacity of ${whole(perSecond)}/s, the backlog went from ${whole(backlog)} to ${
    whole(left)
  } in ${whole((performance.now() - began) / 1000)} s`
  if (left > usual) play.failIfPromised(`retries keep the overload alive: ${course}`)
  return { outcome: `retries: ${course}; errors: ${formatErrors((await settle(play)).errors)}` }
}

/** Returns the capacity, which may have grown. */
const playStages = async (play: Play, load: Load, first: Speed, factors: ReadonlyArray<number>): Promise<Speed> => {
  const { deployment, result, say } = play
  let capacity = first
  for (const factor of factors) {
    const stage = await observe(play, load, playStage(play, load, capacity, factor))
    result.stages.push(stage)
    say(formatStage(stage))
    const [death] = checkNodes(deployment)
    if (death !== undefined) throw new Violation(`the row has ended early, because ${death}`)
    play.failIfPromised(...await checkTickets(deployment))
    // The nodes get faster as more code is compiled. An outdated capacity would make the next stage too easy.
    const latest = stage.after ?? await measureCapacity(play, load)
    if (latest.perSecond > capacity.perSecond) capacity = latest
  }
  return capacity
}

const measureCapacity = (play: Play, load: Load): Promise<Speed> =>
  observe(play, load, measure(play, load, Math.min(4000, play.plan.stageMs)))

/** `checkProgress` runs before the first stage beyond the envelope. */
const playLoad = async (play: Play, load: Load, checkProgress: () => Promise<void>): Promise<void> => {
  const { deployment, fail, plan, result, say } = play
  await observe(play, load, measure(play, load, plan.warmUpMs))
  deployment.limitCpu(plan.millicores)
  // The warm-up leaves code to compile and a checkpoint to write, which would lower the capacity under the quota.
  await observe(play, load, measure(play, load, plan.warmUpMs / 3))
  const first = await measureCapacity(play, load)
  say(`capacity ${whole(first.perSecond)}/s at ${whole(first.meanMs)} ms; errors: ${formatErrors(first.errors)}`)
  if (first.perSecond === 0) return play.failIfPromised("no call of the waiting callers succeeded")
  const capacity = await playStages(play, load, first, plan.factors.filter((factor) => factor <= envelope.factor))
  const { outcome } = await observe(play, load, playRetries(play, load, capacity))
  result.outcomes.push(outcome)
  say(outcome)
  await checkProgress()
  const beyond = { ...play, failIfPromised: (...texts: ReadonlyArray<string>) => texts.forEach(say) }
  await playStages(beyond, load, capacity, plan.factors.filter((factor) => factor > envelope.factor))
  deployment.limitCpu(null)
  fail(...await checkWrites(deployment, load))
}

const playBursts = async ({ deployment, failIfPromised, plan, result, say }: Play): Promise<void> => {
  deployment.limitCpu(plan.millicores)
  for (const [index, { count, name }] of bursts.entries()) {
    const began = performance.now()
    const { errors, good } = (await ask(deployment.callers.slice(0, 1), "burst", index))[0]!
    const outcome = `${whole(good)} of ${whole(count)} ${name} succeeded in ${whole(performance.now() - began)} ms`
    result.outcomes.push(outcome)
    say(outcome)
    if (good < count) failIfPromised(`a burst of ${name} had errors: ${formatErrors(errors)}`)
  }
}

export const playRow = async (given: Omit<Play, "failIfPromised">, load: string): Promise<void> => {
  const { deployment, fail, plan, say } = given
  const failIfPromised: Play["fail"] = plan.millicores >= envelope.millicores ? fail : (...texts) => texts.forEach(say)
  const play: Play = { ...given, failIfPromised }
  try {
    const isHeld = deployment.kv && await holdLock(deployment.kv)
    const checkProgress = async (): Promise<void> => {
      failIfPromised(...await checkTickets(deployment))
      if (await isHeld?.() === false) failIfPromised("the bystander lost its lock")
      if ((await ask(deployment.callers, "hasLostLock")).includes(true)) failIfPromised("a loaded handle lost its lock")
    }
    await (load === "bursts" ? playBursts(play).then(checkProgress) : playLoad(play, loads[load]!, checkProgress))
  } finally {
    fail(...checkNodes(deployment))
  }
}
