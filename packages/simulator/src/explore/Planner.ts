/**
 * Draws the steps of each run. There are six kinds of runs:
 *
 *     calm    each action in turn, without faults
 *     race    bursts of calls on all nodes, without faults
 *     aimed   one more fault at a place that an earlier run has reached, while other nodes go on
 *     final   the same without later calls, which could repair the damage before `verify` or a probe sees it
 *     rollout the nodes restart in turn with a program's next version, and all get calls in between
 *     storm   bursts of calls, and several faults at random times
 */
import { pastLeaseMs, pastTimeoutMs } from "../service/Faults.ts"
import { makePrng, type Prng } from "../world/Prng.ts"
import type { CallStep, Step } from "./Contract.ts"
import type { Journal } from "./Journal.ts"
import type { Settings } from "./Options.ts"
import { type Blow, type Route, Targets } from "./Targets.ts"

type Actions = ReadonlyArray<string>

/** What the planner knows of a test. */
export interface Outline {
  readonly actions: Actions
  readonly hasVerify: boolean
}

const firstCallMs = 1000
/** The cluster has a new leader after this time. */
const failoverMs = 3000

const toFaultStep = ({ at, node, ...when }: Route["trigger"], blow: Blow): Step => ({
  at,
  ...(node !== undefined && { node }),
  ...blow,
  ...when
})

export class Planner {
  readonly #targets: Targets
  readonly #settings: Settings
  readonly #random: Prng
  #versions: number = 1

  constructor(settings: Settings) {
    this.#settings = settings
    this.#random = makePrng(settings.seed).fork("steps")
    this.#targets = new Targets(this.#random)
  }

  learn(journal: Journal): void {
    this.#targets.learn(journal)
    this.#versions = journal.versions
  }

  /** `run` counts from 0. */
  draw(run: number, outline: Outline): ReadonlyArray<Step> {
    const steps = this.#drawKind(run, outline).toSorted((a, b) => a.at - b.at)
    const used = new Set(steps.map((step) => "call" in step ? step.n : 0))
    const free = this.#random.shuffle(Array.from(steps, (_, i) => i + 1).filter((n) => !used.has(n)))
    return steps.map((step) => "call" in step ? { ...step, n: step.n ?? free.pop() } : step)
  }

  #drawKind(run: number, outline: Outline): ReadonlyArray<Step> {
    const { actions } = outline
    if (run === 0) return this.#callInTurn([...actions, ...actions], firstCallMs)
    if (this.#versions > 1 && run % 8 === 1) return this.#drawRollout(actions)
    if (run < 3 || run % 8 === 0 || this.#settings.faults.length === 0) return this.#drawBursts(actions, 0)
    const isJudgedAtEnd = outline.hasVerify || this.#settings.recovery
    const final = isJudgedAtEnd && run > 8 && run % 2 === 1
      ? this.#targets.chooseFinal(this.#settings.faults)
      : undefined
    if (final?.blow !== undefined) return [...final.route.steps, toFaultStep(final.route.trigger, final.blow)]
    // Storms begin late, because a bug that an aimed fault finds has a simpler story.
    const target = run > 16 && run % 8 === 4 ? undefined : this.#targets.choose()
    return target === undefined ? this.#drawBursts(actions, 0.6) : this.#aim(outline, target.route, target.blow)
  }

  #call(at: number, actions: Actions, nodes: ReadonlyArray<string> = this.#settings.nodes): CallStep {
    return { at, node: this.#random.pick(nodes), call: this.#random.pick(actions) }
  }

  #callInTurn(actions: Actions, from: number, nodes?: ReadonlyArray<string>): ReadonlyArray<CallStep> {
    return actions.map((action, i) => this.#call(from + 200 * i, [action], nodes))
  }

  #drawBlow(): Blow {
    const ms = this.#random.pick([500, 2000, pastTimeoutMs, pastTimeoutMs, 20_000, pastLeaseMs, 75_000])
    return { fault: this.#random.pick(this.#settings.faults), ms }
  }

  #drawRollout(actions: Actions): ReadonlyArray<Step> {
    const random = this.#random
    const { nodes } = this.#settings
    const steps: Array<Step> = [...this.#callInTurn(actions, firstCallMs)]
    for (const node of Array.from({ length: this.#versions - 1 }, () => random.shuffle(nodes)).flat()) {
      const at = steps.at(-1)!.at + 200
      const calls = random.shuffle(nodes.flatMap((each) => actions.map((call) => ({ node: each, call }))))
      steps.push({ at, node, fault: "restart", ms: 500 })
      steps.push(...calls.map((call, i) => ({ at: at + failoverMs + 200 * i, ...call })))
    }
    return steps
  }

  #drawBursts(actions: Actions, faultChance: number): ReadonlyArray<Step> {
    const random = this.#random
    const steps: Array<Step> = []
    let at = random.pick([0, firstCallMs, firstCallMs])
    for (let bursts = random.int(3, 6); bursts > 0; bursts--) {
      // Some bugs show only if the other actions stay away.
      const some = random.shuffle(actions).slice(0, random.int(1, 3))
      const spreadMs = random.pick([0, 3, 10, 100])
      for (let calls = random.int(1, 4); calls > 0; calls--) steps.push(this.#call(at += random.int(0, spreadMs), some))
      if (random.chance(faultChance)) {
        const node = random.chance(0.5) ? steps.at(-1)!.node : random.pick(this.#settings.nodes)
        steps.push({ at: at + random.int(0, random.pick([5, 50, 1000])), node, ...this.#drawBlow() })
      }
      at += random.pick([50, 200, 200, 1000, failoverMs, failoverMs, 12_000, 35_000])
    }
    const end = Math.max(at, ...steps.map((step) => "ms" in step ? step.at + step.ms + failoverMs : 0))
    return [...steps, ...this.#callInTurn(random.shuffle(actions), end)]
  }

  #aim(
    { actions, hasVerify }: Outline,
    { action, moment, steps, trigger }: Route,
    wanted: Blow | undefined
  ): ReadonlyArray<Step> {
    const random = this.#random
    const { faults, nodes } = this.#settings
    const blow = wanted !== undefined && faults.includes(wanted.fault) ? wanted : this.#drawBlow()
    const others = nodes.length === 1 ? nodes : nodes.filter((node) => node !== moment.node)
    const same = action === undefined ? actions : [action]
    const begin = 100 * Math.ceil((moment.at + 10) / 100)
    const end = begin + blow.ms
    const drawSome = (): Actions => random.shuffle(actions).slice(0, 4)
    const maybe = (chance: number, calls: ReadonlyArray<CallStep>): ReadonlyArray<CallStep> =>
      random.chance(chance) ? calls : []
    const meanwhile = [
      // Rivals come early, and again when the victim's leases have ended.
      ...maybe(0.3, [this.#call(begin, actions, others)]),
      this.#call(begin + failoverMs, same, others),
      ...maybe(0.5, this.#callInTurn(drawSome(), begin + failoverMs + 200, others)),
      ...maybe(0.95, this.#callInTurn([random.pick(same), ...drawSome()], Math.max(begin, end - 3000), others)),
      // The victim is asked while it knows nothing of that, and rivals are at work when it returns.
      ...maybe(0.4, this.#callInTurn(drawSome(), Math.max(begin, end - 1000), [moment.node])),
      ...maybe(0.15, [-20, 10].map((ms) => this.#call(Math.round(moment.at) + blow.ms + ms, same, others)))
    ]
    return [
      ...steps,
      toFaultStep(trigger, blow),
      // Later calls can repair the damage before `verify` sees it, so some runs have none.
      ...maybe(hasVerify ? blow.fault === "crash" ? 0.5 : 0.85 : 1, [
        ...meanwhile,
        ...maybe(
          hasVerify ? 0.6 : 1,
          this.#callInTurn(random.shuffle(actions), end + failoverMs, random.pick([nodes, [moment.node]]))
        )
      ])
    ]
  }
}
