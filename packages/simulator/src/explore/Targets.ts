/**
 * The places in a service's code that earlier runs have reached. A run is deterministic, so the steps that led to a
 * place lead there again, and a fault can wait for it. That also finds places that only another fault opens, such as a
 * retry or a recovery.
 */
import { pastLeaseMs, pastTimeoutMs } from "../service/Faults.ts"
import type { PassedMoment } from "../service/Moments.ts"
import { writes } from "../service/Observation.ts"
import type { Prng } from "../world/Prng.ts"
import type { Fault, FaultStep, Moment, Step } from "./Contract.ts"
import type { Call, Journal } from "./Journal.ts"

/** One way to reach a place. */
export interface Route {
  readonly steps: ReadonlyArray<Step>
  readonly trigger: Pick<FaultStep, "at" | "node" | "when" | "nth">
  readonly moment: PassedMoment
  /** The action that was called last. */
  readonly action: string | undefined
}

export type Blow = Pick<FaultStep, "fault" | "ms">

interface Place {
  /** The fewest faults that have led here. */
  readonly depth: number
  /** Its share of the runs. */
  readonly weight: number
}

interface Target extends Place {
  readonly routes: Array<Route>
  tries: number
}

/** A fault at a place. */
export interface Aim {
  readonly route: Route
  /** Undefined stands for a random one. */
  readonly blow: Blow | undefined
}

const maxTargets = 400
const maxRoutes = 8
const maxRouteSteps = 12
/** Later rounds of a loop count as the same place. */
const maxRounds = 3

/** Long enough for the others to act, and too short for any timeout. */
const blockMs = 4000

/** The faults that tell most at a moment, in the order in which they are tried. Undefined stands for a random one. */
const listBlows = (when: Moment): ReadonlyArray<Blow | undefined> => {
  const blow = (fault: Fault, ms: number): Blow => ({ fault, ms })
  const [freeze, block, crash] = [blow("freeze", pastLeaseMs), blow("block", blockMs), blow("crash", 2000)]
  const [cut, longCut] = [blow("isolate", pastTimeoutMs), blow("isolate", pastLeaseMs)]
  // An answer is lost, and then the caller's retry is just in time, or too late.
  if (when.startsWith("during")) return [cut, longCut, cut, crash, undefined]
  // What the service knows is outdated when it acts, or it gets no further.
  if (when.startsWith("before")) return [freeze, block, crash, freeze, cut, undefined, freeze, block, longCut]
  return [crash, block, freeze, undefined, longCut, block]
}

const isWriting = ({ isWrite, when }: PassedMoment): boolean =>
  isWrite ?? writes.some((name) => when.endsWith(` ${name}`))

/** The fault that is tried once at a place without later calls: work stays half done, or a read fails. */
const findFinalBlow = (moment: PassedMoment): Blow | undefined => {
  const { isVoid, when } = moment
  if (isVoid !== true && isWriting(moment) && when.startsWith("after")) return { fault: "crash", ms: 2000 }
  return /^before (get|list)/.test(when) ? { fault: "isolate", ms: pastTimeoutMs } : undefined
}

/** Bugs gather around writes and the outside world. Before an action has done anything, little can go wrong. */
const weigh = (moment: PassedMoment, isFirst: boolean): number => {
  const [{ when }, isWrite] = [moment, isWriting(moment)]
  if (isFirst || (!isWrite && when.startsWith("during"))) return 1
  return isWrite ? when.startsWith("before") ? 6 : when.startsWith("during") ? 4 : 2 : when.startsWith("after") ? 3 : 2
}

/** Keys that differ only in an id belong to one place. */
const toPattern = (subject: string): string => subject.replace(/[/:].*|[\da-f-]*\d.*/s, "")

const findCallers = ({ calls }: Journal, { at, node }: PassedMoment): ReadonlyArray<Call> =>
  calls.filter(({ happening }) => happening.node === node && happening.at <= at && at <= happening.end!.at)

const makeRoute = (journal: Journal, index: number, steps: ReadonlyArray<Step>, caller: Call | undefined): Route => {
  const moment = journal.moments[index]!
  const last = journal.calls.findLast(({ happening }) => happening.at <= moment.at)
  // Work in the background may move to another node when a failure is shrunk.
  const node = caller?.happening.node ?? undefined
  const at = Math.floor(caller?.happening.at ?? Math.max(last?.happening.at ?? 0, moment.at - 500))
  const nth = journal.moments.slice(0, index + 1)
    .filter((other) => other.at >= at && other.when === moment.when && other.node === (node ?? other.node)).length
  const trigger = { at, ...(node !== undefined && { node }), when: moment.when, ...(nth > 1 && { nth }) }
  return { steps, trigger, moment, action: (caller ?? last)?.action }
}

export class Targets {
  readonly #targets = new Map<string, Target>()
  readonly #finalAims: Array<Aim & { readonly blow: Blow }> = []
  readonly #random: Prng

  constructor(random: Prng) {
    this.#random = random
  }

  learn(journal: Journal): void {
    const rounds = new Map<string, number>()
    const found = new Map<string, Place & { count: number; readonly route: () => Route }>()
    const begun = new Set<Call | undefined>([undefined])
    for (const [index, moment] of journal.moments.entries()) {
      const steps = journal.steps.filter(({ at }) => at <= moment.at)
      const depth = steps.filter((step) => "fault" in step).length
      const [caller, other] = findCallers(journal, moment)
      const isFirst = !begun.has(caller) && moment.when !== "after note"
      begun.add(caller)
      if (other !== undefined || depth > 2) continue
      // A job or a watch may run during a call without being a part of it.
      const owner = /job|watch|lead/.test(moment.when) ? undefined : caller
      const pattern = moment.pattern ?? toPattern(moment.subject)
      // A crash does no harm after a delete that found nothing, so that must not use up the faults of one that did.
      const place = `${owner?.action} ${moment.when} ${pattern} ${moment.isVoid === true}`
      const visit = `${owner?.n} ${place}`
      rounds.set(visit, owner === undefined ? 1 : Math.min(maxRounds, (rounds.get(visit) ?? 0) + 1))
      const key = `${place} ${rounds.get(visit)}`
      const known = found.get(key)
      const isLonger = steps.length > maxRouteSteps && (known !== undefined || this.#targets.has(key))
      if (isLonger || (known !== undefined && (depth > known.depth || !this.#random.chance(1 / ++known.count)))) {
        continue
      }
      const route = (): Route => makeRoute(journal, index, steps, owner)
      const weight = weigh(moment, isFirst) / (1 + 3 * depth)
      found.set(key, { depth, weight, count: known?.count ?? 1, route })
    }
    for (const [key, { route, ...place }] of found) this.#add(key, place, route)
  }

  /** The place that has been tried least for its weight, and its next fault. */
  choose(): Aim | undefined {
    const all = this.#random.shuffle(this.#targets.values())
    const rank = ({ tries, weight }: Target): number => (tries + 0.5) / weight
    const [target] = all.sort((a, b) => rank(a) - rank(b))
    if (target === undefined) return undefined
    const route = this.#random.pick(target.routes)
    const blows = listBlows(route.moment.when)
    return { route, blow: blows[target.tries++ % blows.length] }
  }

  /** The next place that has not had its final fault. Crashes come first. */
  chooseFinal(faults: ReadonlyArray<Fault>): Aim | undefined {
    const allowed = this.#finalAims.filter(({ blow }) => faults.includes(blow.fault))
    const aim = allowed.find(({ blow }) => blow.fault === "crash") ?? allowed[0]
    if (aim !== undefined) this.#finalAims.splice(this.#finalAims.indexOf(aim), 1)
    return aim
  }

  #add(key: string, { depth, weight }: Place, route: () => Route): void {
    const known = this.#targets.get(key)
    if (known === undefined ? this.#targets.size < maxTargets : depth < known.depth) {
      const first = route()
      this.#targets.set(key, { routes: [first], depth, weight, tries: 0 })
      const blow = findFinalBlow(first.moment)
      if (blow !== undefined && (depth === 0 || blow.fault === "crash")) this.#finalAims.push({ route: first, blow })
    } else if (known?.depth === depth) {
      const { routes } = known
      routes[routes.length < maxRoutes ? routes.length : this.#random.int(0, maxRoutes - 1)] = route()
    }
  }
}
