/** One seed of `simulate`: random faults under load, one long fault, the aftermath, and `verify`. */
import { DistKv } from "@distkv/core"
import { Cause, Context, Effect, Exit, Layer, Scope } from "effect"
import { promiseHooks } from "node:v8"
import type { Fault } from "../explore/Contract.ts"
import { Adversary } from "../faults/Adversary.ts"
import type { FaultClass, SimPlan } from "../SimPlan.ts"
import type { Property, SimulateOptions } from "../simulate.ts"
import { calmNetwork } from "../world/NetworkFaults.ts"
import { SimCluster } from "../world/SimCluster.ts"
import type { SimHost } from "../world/SimHost.ts"
import type { SimNode } from "../world/SimNode.ts"
import { describeError, findBugs, isEffectDefect } from "./Errors.ts"
import { Faults, pastLeaseMs } from "./Faults.ts"
import { Moments } from "./Moments.ts"
import { makeObservedContext, type RunningJob, writes } from "./Observation.ts"
import { awaitSettled, patienceMs } from "./Settling.ts"
import { makeShowStored } from "./Texts.ts"

const longFaults: Partial<Record<FaultClass, Fault>> = { pause: "freeze", crash: "crash", isolate: "isolate" }

const promiseAdvice = "simulate cannot wait for a Promise: use explore, or an Effect in its place"

export class LoadedRun<Id, Service> {
  /** True once a client's call has succeeded, or if there are no clients. */
  hasSucceeded: boolean
  readonly #options: SimulateOptions<Id, Service>
  readonly #plan: SimPlan
  readonly #cluster: SimCluster<Id>
  readonly #property: Property<Service>
  readonly #moments: Moments<Id>
  readonly #jobs = new Set<RunningJob>()
  readonly #calls = new Set<{ readonly host: SimHost }>()
  readonly #contexts = new Map<string, Context.Context<DistKv>>()
  /** The mean pause between a client's calls; null once the clients have stopped. */
  #pauseMs: number | null = 20
  #callError: string | null = null
  /** True once a store call has succeeded while a client's call was in progress. */
  #hasUsedStore = false
  #startError = "it still waits"
  #hasSeenPromise = false

  constructor(options: SimulateOptions<Id, Service>, plan: SimPlan) {
    this.#options = options
    this.#plan = plan
    this.hasSucceeded = options.clientsPerNode === 0
    this.#cluster = SimCluster.make<Id>({
      seed: plan.seed,
      nodes: plan.nodes,
      app: Layer.effectContext(this.#startService()),
      settings: { electionTimeout: plan.electionTimeoutMs, heartbeat: plan.electionTimeoutMs / 5, ...options.settings },
      fuzz: plan.fuzz,
      replay: `simulate({ only: ${plan.seed}, … })`
    })
    this.#moments = new Moments(this.#cluster)
    this.#property = options.property()
  }

  /** The long fault is of one of these classes. */
  play(classes: ReadonlyArray<FaultClass>): void {
    const cluster = this.#cluster
    const stopWatching = promiseHooks.onInit(() => void (this.#hasSeenPromise = true))
    try {
      for (const node of cluster.nodes.values()) node.onUp = () => this.#startClients(node)
      cluster.start()
      this.#causeRandomFaults()
      this.#awaitServices()
      cluster.world.runWhile(cluster.now + 10_000, () => !this.hasSucceeded)
      const isLong = this.#causeLongFault(classes.flatMap((name) => longFaults[name] ?? []))
      this.#pauseMs = null
      cluster.run(5000)
      this.#awaitServices()
      if (isLong) cluster.exit(this.#listMembers()[0]!.id, awaitSettled(this.#jobs), 2 * patienceMs)
      this.#checkPromises()
      // A client with a loop of its own never returns, so its store calls count instead.
      this.hasSucceeded ||= this.#callError === null && this.#hasUsedStore
      for (const { id } of this.#listMembers()) this.#verify(id)
    } finally {
      stopWatching()
    }
  }

  failWithoutSuccess(): void {
    this.#fail(`was never tested, since no call of a client has succeeded: ${this.#callError ?? "none has ended"}`)
  }

  /** A start that fails is tried again, as a platform would restart its process. */
  #startService(): Effect.Effect<Context.Context<Id>, unknown, DistKv | Scope.Scope> {
    return Effect.gen({ self: this }, function*() {
      const kv = yield* DistKv
      const { nodeId } = yield* kv.status
      const context = makeObservedContext({
        host: this.#cluster.node(nodeId).host!,
        moments: this.#moments,
        jobs: this.#jobs,
        isDefect: isEffectDefect,
        // A parent may catch the defect of its fiber, and such programs have always passed.
        isFiberDefect: () => false,
        onBug: (error) => this.#violate(nodeId, Cause.die(error)),
        showStored: makeShowStored(),
        tell: () => (_, isOk) => void (this.#hasUsedStore ||= isOk && this.#calls.size > 0)
      }, kv)
      while (true) {
        const scope = yield* Scope.fork(yield* Effect.scope)
        const build = Layer.buildWithScope(Layer.fresh(this.#options.service), scope)
        const exit = yield* Effect.exit(Effect.provideContext(build, context))
        // The service may provide a `DistKv` of its own, which its clients must get.
        if (Exit.isSuccess(exit)) this.#contexts.set(nodeId, Context.merge(context, Context.pick(DistKv)(exit.value)))
        if (Exit.isSuccess(exit) || findBugs(exit.cause, isEffectDefect).length > 0) return yield* exit
        this.#startError = describeError(Cause.squash(exit.cause))
        yield* Scope.close(scope, exit)
        yield* Effect.raceFirst(Effect.sleep(1000), Effect.andThen(kv.stopped, Effect.interrupt))
      }
    })
  }

  #startClients(node: SimNode<Id>): void {
    const { clientsPerNode = 2, tag } = this.#options
    const random = this.#cluster.world.random.fork(`clients ${node.id} ${node.runs}`)
    const use = (client: string): Effect.Effect<void, never, Id> =>
      Effect.gen({ self: this }, function*() {
        const [service, call] = [yield* tag, { host: node.host! }]
        while (this.#pauseMs !== null) {
          this.#calls.add(call)
          const exit = yield* Effect.exit(Effect.suspend(() => this.#property.client(service, client)))
          this.#calls.delete(call)
          if (Exit.isSuccess(exit)) this.hasSucceeded = true
          else if (findBugs(exit.cause, isEffectDefect).length > 0) this.#violate(node.id, exit.cause)
          else this.#callError = describeError(Cause.squash(exit.cause))
          yield* Effect.sleep(random.exponential(this.#pauseMs ?? 0))
        }
      })
    for (let i = 1; i <= clientsPerNode; i++) {
      node.fork(Effect.provideContext(use(`${node.id}.${node.runs}.${i}`), this.#contexts.get(node.id)!))
    }
  }

  #causeRandomFaults(): void {
    const cluster = this.#cluster
    const adversary = new Adversary(cluster, this.#plan, { onStart: () => {}, burst: () => {} })
    adversary.begin()
    cluster.run(this.#plan.faultMs)
    adversary.end()
    Object.assign(cluster.network.faults, calmNetwork())
    for (const node of cluster.nodes.values()) {
      for (const { faults } of [node.disk.logDevice, node.disk.stateDevice]) faults.meanDelayMs = 0.5
      if (node.disk.isLost || adversary.lost.has(node.id)) node.retire()
    }
    cluster.mend()
    cluster.until("a leader after all faults", () => cluster.leaderServes(), patienceMs)
  }

  /** Strikes at a moment that the service has passed before. Returns false if there is no such fault or moment. */
  #causeLongFault(kinds: ReadonlyArray<Fault>): boolean {
    const [cluster, moments] = [this.#cluster, this.#moments]
    const random = cluster.world.random.fork("long fault")
    const known = [...new Set(moments.passed.map(({ when }) => when))]
    // It makes a seed several times as long, so a service without locks or jobs gets it only in every fourth.
    const isWorthIt = this.#plan.seed % 4 === 1 || known.some((when) => /lock|lead|job/i.test(when))
    if (kinds.length === 0 || known.length === 0 || !isWorthIt) return false
    // These are where a lost lease does harm: a late write, and a job that is done but not marked so.
    const risky = known.filter((when) => when === "after job" || writes.some((name) => when === `before ${name}`))
    const when = random.pick(risky.length > 0 && random.chance(0.7) ? risky : known)
    // A freeze is the fault after which a service acts on what it knew long ago.
    const fault = when.startsWith("before") && kinds.includes("freeze") ? "freeze" : random.pick(kinds)
    const faults = new Faults(cluster, (node) => node.close())
    const strike = (node: string): void => {
      cluster.world.timeline.record(cluster.now, node, `${fault} for ${pastLeaseMs} ms, ${when}`)
      faults.begin(fault, node, pastLeaseMs)
    }
    this.#pauseMs = 2000
    moments.beginAiming()
    moments.triggers.add({ when, node: undefined, left: 1, strike })
    const hasStruck = cluster.world.runWhile(cluster.now + pastLeaseMs, () => faults.active.size === 0)
    moments.disarm()
    cluster.run(hasStruck ? pastLeaseMs + 3000 : 0)
    return true
  }

  /** Faults may have added nodes, removed some, and destroyed the disks of others. */
  #listMembers(): ReadonlyArray<SimNode<Id>> {
    return [...this.#cluster.nodes.values()].filter(({ id, isGone }) => !isGone && this.#cluster.isMember(id))
  }

  #awaitServices(): void {
    const { world } = this.#cluster
    const findDown = (): SimNode<Id> | undefined => this.#listMembers().find(({ condition }) => condition !== "up")
    if (world.runWhile(world.now + patienceMs, () => findDown() !== undefined)) return
    this.#fail(
      `cannot be tested, since the service does not start on ${findDown()?.id}: ${
        this.#hasSeenPromise ? promiseAdvice : this.#startError
      }`
    )
  }

  /** A run is synchronous, so a call or a handler that awaits a Promise never ends. */
  #checkPromises(): void {
    const { world } = this.#cluster
    const open = [...this.#calls, ...this.#jobs].filter(({ host }) => !host.isDead)
    const isWaiting = (): boolean => open.some((one) => this.#calls.has(one) || this.#jobs.has(one as RunningJob))
    if (!this.#hasSeenPromise || world.runWhile(world.now + patienceMs, isWaiting)) return
    this.#fail(`cannot be tested, since a call or a job never ends: ${promiseAdvice}`)
  }

  #verify(id: string): void {
    const exit = this.#cluster.exit(
      id,
      Effect.flatMap(this.#options.tag, (service) => this.#property.verify(service, id))
    )
    if (Exit.isFailure(exit)) this.#violate(id, exit.cause)
    this.#cluster.check()
  }

  #violate(id: string, cause: Cause.Cause<unknown>): void {
    this.#cluster.world.violate("property", `does not hold on ${id}: ${Cause.pretty(cause)}`)
  }

  #fail(message: string): void {
    this.#cluster.world.violate("property", message)
    this.#cluster.check()
  }
}
