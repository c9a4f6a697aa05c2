/** Plays one list of steps on a new cluster, waits for their aftermath, and checks the result. */
import { Cause, Effect, Exit } from "effect"
import { checkChoice } from "../service/Arguments.ts"
import { describeBriefly } from "../service/Errors.ts"
import { Faults, faultTexts } from "../service/Faults.ts"
import { MemberLanes } from "../service/MemberLanes.ts"
import { linkMs, Moments } from "../service/Moments.ts"
import type { RunningJob } from "../service/Observation.ts"
import { awaitSettled, type Expiry, listExpiries, patienceMs } from "../service/Settling.ts"
import { makeShowStored, readStatus, showSeconds, type ShowStored, showValue } from "../service/Texts.ts"
import type { Prng } from "../world/Prng.ts"
import type { SimCluster } from "../world/SimCluster.ts"
import type { SimNode } from "../world/SimNode.ts"
import { makeChecks } from "./Checks.ts"
import { startCluster } from "./Cluster.ts"
import type { CallStep, Checks, FaultStep, Step } from "./Contract.ts"
import { EventLoop } from "./EventLoop.ts"
import { currentOwner, type Owner } from "./Globals.ts"
import { type Call, Journal, toFinding } from "./Journal.ts"
import { checkModel, toComparable } from "./ModelCheck.ts"
import type { Settings } from "./Options.ts"
import type { Outline } from "./Planner.ts"
import { playProbes, type ProbedRun, type Probing } from "./Probes.ts"
import { endlessLoop, type ProcessParts, ServiceProcess, toIoFinding } from "./ServiceProcess.ts"
import { explainStuck } from "./Stuck.ts"
import { type Api, checkTest, type Test } from "./Test.ts"
import { threadWarning } from "./Threads.ts"

export interface Subject {
  readonly api: Api
  readonly makeTest: (checks: Checks) => unknown
  readonly settings: Settings
}

export type Plan = (outline: Outline) => ReadonlyArray<Step>

const restartMs = 1000
/** After the last step, a fault waits this long for its moment. */
const momentWaitMs = 2000

class Run implements ProcessParts, ProbedRun {
  readonly api: Api
  readonly loop: EventLoop
  readonly journal: Journal
  readonly moments: Moments
  readonly jobs = new Set<RunningJob>()
  readonly showStored: ShowStored = makeShowStored()
  readonly sharedStores = new Set<string>()
  readonly settings: Settings
  readonly test: Test
  readonly #cluster: SimCluster
  readonly #faults: Faults
  #origin: number
  readonly #processes = new Map<string, ServiceProcess>()
  /** The calls that are due, but whose nodes do not serve. */
  readonly #waiting = new Set<CallStep>()
  readonly #settleMs: number
  readonly #limitMs: number
  #random: Prng
  #lanes: MemberLanes | undefined
  #lastExit = ""
  #faultsEndAt = 0

  constructor({ api, makeTest, settings }: Subject, loop: EventLoop, settleMs: number) {
    const cluster = this.#cluster = startCluster(settings.seed, settings.nodes.length)
    this.api = api
    this.loop = loop
    this.settings = settings
    this.#origin = cluster.now
    this.#settleMs = settleMs
    this.#limitMs = Math.max(patienceMs, settings.settleMs ?? 0)
    this.journal = new Journal(() => cluster.now - this.#origin)
    this.moments = new Moments(cluster)
    this.#faults = new Faults(cluster, ({ id }) => this.#processes.get(id)?.shutDown())
    this.#random = cluster.world.random.fork("service")
    const fakes: Owner = {
      host: cluster.world.root,
      isOver: false,
      runTask: (task) => task(),
      drawRandom: this.drawRandom,
      onUncaught: (error) => this.journal.fail(null, toFinding("defect", "nothing has caught ", error)),
      onRealIo: (what) => this.journal.fail(null, toIoFinding(what))
    }
    this.test = checkTest(api, currentOwner.run(fakes, makeTest, makeChecks(this.journal, this.moments)))
  }

  readonly drawRandom = (): Prng => this.#random

  openLanes(): MemberLanes {
    return this.#lanes ??= new MemberLanes(this.#cluster, {
      delayFrame: (_, from, to) => linkMs + this.#faults.readDelayMs(from, to),
      delayClose: () => linkMs
    })
  }

  onExit(node: string, why: string): void {
    this.#lastExit = why
    const exit = this.journal.begin("fault", node, `exits, because ${why}`)
    this.#faults.begin("crash", node, restartMs, () => this.journal.end(exit, "starts again", true))
  }

  async play(plan: Plan): Promise<void> {
    const { journal, moments } = this
    const { actions, model, verify } = this.test
    const steps = journal.steps = plan({ actions: Object.keys(actions), hasVerify: verify !== undefined })
    for (const step of steps) if ("call" in step) checkChoice("in steps, the action", step.call, Object.keys(actions))
    moments.beginAiming()
    if (this.test.setup !== undefined) await this.#setUp()
    if (journal.finding !== null) return
    // A fault must wait for its moment before a call of the same time can reach that.
    for (const step of steps) if ("fault" in step && step.when !== undefined) this.#schedule(step)
    this.#cluster.world.after(0, () => this.#cluster.nodes.forEach((node) => this.#supervise(node)))
    for (const step of steps) if ("call" in step || step.when === undefined) this.#schedule(step)
    await this.advance(Math.max(0, ...steps.map(({ at }) => at)) + 1)
    await this.#awaitCalls()
    await this.advance(Math.max(momentWaitMs, this.#settleMs), () => moments.triggers.size === 0)
    await this.advance(100)
    moments.disarm()
    await this.#awaitCalls()
    if (model !== undefined && !journal.isMuted && journal.finding === null) checkModel(model, journal)
    await this.#settle()
    journal.moments = moments.passed.map((moment) => ({ ...moment, at: moment.at - this.#origin }))
    for (const id of this.#cluster.ids) await this.#verify(id)
  }

  halt(): void {
    for (const process of this.#processes.values()) process.halt()
  }

  findProcess(node: string): ServiceProcess {
    return this.#processes.get(node)!
  }

  async listExpiries(): Promise<ReadonlyArray<Expiry>> {
    const { node, server } = this.findProcess(this.#cluster.leader() ?? "n1")
    const lists = Effect.all([listExpiries, server?.listExpiries ?? Effect.succeed([])])
    const fiber = node.fork(Effect.map(lists, (both) => both.flat()))
    await this.advance(patienceMs, () => fiber?.pollUnsafe() !== undefined)
    const exit = fiber?.pollUnsafe()
    // The node's process may exit meanwhile. A TTL that is unknown can then be as long as any other wait.
    return exit !== undefined && Exit.isSuccess(exit) ? exit.value : [{ ms: patienceMs, text: "a key expires" }]
  }

  /** The times of the steps count from its end. */
  async #setUp(): Promise<void> {
    const cluster = this.#cluster
    const process = new ServiceProcess(this, cluster.node("n1"), 0)
    process.setUp(this.test.setup)
    if (!await this.advance(this.#limitMs, () => process.isOver && cluster.isConverged())) {
      this.#failAsStuck(null, "setup")
    }
    process.halt()
    if (this.journal.finding !== null) return
    this.journal.happenings.length = this.moments.passed.length = 0
    await this.advance(Math.ceil(cluster.now) - cluster.now)
    this.#origin = cluster.now
  }

  /** Starts the service now, and with each later start of its node. */
  #supervise(node: SimNode): void {
    const { world } = this.#cluster
    const { onEnd } = node
    node.onUp = () => node.host?.after(0, start)
    node.onEnd = () => {
      this.#processes.get(node.id)?.halt()
      onEnd(node)
      world.after(0, () => this.#faults.startIfDue(node))
    }
    const start = (): void => {
      const process = new ServiceProcess(this, node, (this.#processes.get(node.id)?.restarts ?? -1) + 1)
      this.#processes.set(node.id, process)
      process.start(this.test.service, () => this.#callWaitingSoon())
    }
    start()
  }

  #schedule(step: Step): void {
    this.#cluster.world.after(step.at, () => {
      if ("call" in step) return this.#call(step)
      const { node, nth = 1, when } = step
      if (when === undefined) this.#strike(step, node ?? "n1")
      else this.moments.triggers.add({ when, node, left: nth, strike: (id) => this.#strike(step, id) })
    })
  }

  #strike({ fault, ms }: FaultStep, node: string): void {
    const [begin, end] = faultTexts[fault]
    const happening = this.journal.begin("fault", fault.endsWith("All") ? null : node, `${begin} ${showSeconds(ms)}`)
    this.journal.struck.push(fault)
    this.#faultsEndAt = Math.max(this.#faultsEndAt, this.#cluster.now + ms)
    const unblock = fault === "block" ? this.#processes.get(node)?.block() : undefined
    this.#faults.begin(fault, node, ms, () => {
      unblock?.()
      this.journal.end(happening, end, true)
      this.#callWaitingSoon()
    })
  }

  #callWaitingSoon(): void {
    this.#cluster.world.after(0, () => [...this.#waiting].forEach((step) => this.#call(step)))
  }

  #call(step: CallStep): void {
    const { call: action, n = 0, node } = step
    const process = this.findProcess(node)
    if (!process.isServing) return void this.#waiting.add(step)
    this.#waiting.delete(step)
    const call: Call = { action, n, happening: process.begin("call", `${action}(${n})`) }
    const isModelled = Object.hasOwn(this.test.model ?? {}, action)
    this.act(node, action, n, (exit) => {
      if (Exit.isFailure(exit)) {
        call.failure = { error: Cause.squash(exit.cause) }
        return process.end(call.happening, describeBriefly(exit.cause), false)
      }
      call.answer = isModelled ? toComparable(exit.value) : ""
      const text = exit.value === undefined ? "ok" : showValue(exit.value)
      if ((readStatus(exit.value) ?? 200) >= 500) call.failure = { error: { name: "ServerError", message: text } }
      process.end(call.happening, text, call.failure === undefined)
    })
    this.journal.calls.push(call)
  }

  act(node: string, action: string, n: number, onExit: (exit: Exit.Exit<unknown, unknown>) => void): void {
    const earlier = this.journal.calls.filter((call) => call.n === n).length
    // Each call begins a new random stream. So runs differ, and a call draws the same when other steps are removed.
    this.#random = this.#cluster.world.random.fork(`${action} ${n} ${node} ${earlier}`)
    this.findProcess(node).call(
      `the action ${action}`,
      (service) => this.test.actions[action]!(service, n, node),
      onExit
    )
  }

  /** Lets up to `ms` pass, and Promises settle after each event. Returns false if the time was over first. */
  async advance(ms: number, isDone: () => boolean = () => false): Promise<boolean> {
    const { journal, loop } = this
    const { world } = this.#cluster
    const end = world.now + ms
    while (journal.finding === null) {
      world.runWhile(end, () => !loop.hasRun && !isDone())
      if (world.violations[0]?.invariant === "endless loop") journal.fail(null, endlessLoop)
      else this.#cluster.check()
      if (!loop.hasRun) return isDone()
      await loop.flush()
      loop.hasRun = false
    }
    return true
  }

  /** Waits until all faults have ended, all services serve, and all calls have returned. */
  async #awaitCalls(): Promise<void> {
    const findDown = (): string | undefined => this.#cluster.ids.find((id) => !this.#processes.get(id)!.isServing)
    const findOpen = (): Call | undefined => this.journal.calls.find(({ happening }) => happening.end === undefined)
    const isDone = (): boolean => this.#faults.active.size + this.#waiting.size === 0 && !findOpen() && !findDown()
    do if (await this.advance(this.#limitMs, isDone)) return
    while (this.#cluster.now < this.#faultsEndAt + this.#limitMs)
    const open = findOpen()?.happening
    if (open !== undefined) return this.#failAsStuck(open.node, open.text)
    if (this.#lastExit === "") return this.#failAsStuck(findDown() ?? null, "the start of the service")
    this.journal.fail(null, { reason: "stuck", message: `the service does not stay up: ${this.#lastExit}`, place: "" })
  }

  async #settle(): Promise<void> {
    const cluster = this.#cluster
    await this.advance(patienceMs, () => cluster.isConverged())
    await this.advance(this.#settleMs)
    if (this.journal.finding !== null) return
    const since = cluster.now
    const { node, server } = this.findProcess(cluster.leader() ?? "n1")
    const fiber = node.fork(awaitSettled(this.jobs, server?.hasDueJobs))
    await this.advance(patienceMs, () => fiber?.pollUnsafe() !== undefined)
    const job = [...this.jobs].find((one) => !one.host.isDead && one.since <= since)
    if (job !== undefined) this.#failAsStuck(job.host.label, job.text)
    await this.#awaitCalls()
  }

  async #verify(node: string): Promise<void> {
    const { journal } = this
    const { verify } = this.test
    if (verify === undefined || journal.finding !== null) return
    journal.hasBegunVerify = true
    const process = this.findProcess(node)
    const happening = process.begin("call", "verify")
    process.call("verify", (service) => verify(service, node), (exit) => {
      if (Exit.isFailure(exit)) journal.fail(node, toFinding("verify", "verify has failed: ", Cause.squash(exit.cause)))
      else if (exit.value === false) {
        journal.fail(node, { reason: "verify", message: "verify has returned false", place: "" })
      }
      process.end(happening, "ok", true)
    })
    if (!await this.advance(this.#limitMs, () => happening.end?.isOk === true)) this.#failAsStuck(node, "verify")
  }

  #failAsStuck(node: string | null, what: string): void {
    const message = `${what} never ends: it still waits ${showSeconds(this.#limitMs)} after the last step. ` +
      explainStuck(this.sharedStores, this.loop.listUnfinished())
    this.journal.fail(node, { reason: "stuck", message, place: what.replace(/\(.*/s, "") })
  }
}

/** `settleMs` is the time that passes between the steps and the wait for leases and jobs. */
export const playRun = async (subject: Subject, plan: Plan, settleMs: number, probing: Probing): Promise<Journal> => {
  const journal = await EventLoop.use(subject.api.beginRun, async (loop) => {
    subject.settings.signal?.throwIfAborted()
    const run = new Run(subject, loop, settleMs)
    run.journal.isMuted = typeof probing !== "string"
    try {
      await run.play(plan)
      await playProbes(run, probing)
      return run.journal
    } finally {
      run.halt()
      await loop.flush()
      run.journal.isMuted = false
      if (loop.threads.hasStartedAny) run.journal.warnings.set("threads", threadWarning)
    }
  })
  return journal.isDiscarded ? await playRun(subject, () => journal.steps, settleMs, probing) : journal
}
