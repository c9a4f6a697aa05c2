/**
 * Lets `async` code run in a simulated world.
 *
 * A whole run happens within one turn of Node's event loop. So no real timer fires, no real I/O completes, and no other
 * test runs meanwhile. A timer that the service makes is an ordinary one, whose callback the simulation calls. That
 * includes `node:timers/promises`, `AbortSignal.timeout` and a `setTimeout` that a library has saved.
 *
 * The exception is a wait for a computation, such as a hash. The simulation then stands still, the service's timers do
 * nothing, and the results are handed over in the order in which they were asked for.
 */
import { AsyncResource, createHook } from "node:async_hooks"
import type { MessagePort } from "node:worker_threads"
import { demand } from "../service/Arguments.ts"
import { adoptCryptoJob, adoptWebComputations, adoptZlibHandle, type Computation, isCryptoJob } from "./Computations.ts"
import { FileOperations } from "./FileOperations.ts"
import {
  currentOwner,
  intercept,
  nodeRealm,
  type Owner,
  readGlobal,
  redefine,
  simulateGlobals,
  syncImports,
  type Undo
} from "./Globals.ts"
import { Threads } from "./Threads.ts"

type Callback = ((...args: ReadonlyArray<unknown>) => void) | null | undefined

/** The fields of Node's `Timeout` and `Immediate`. Clearing one removes its callback. */
interface NodeTimer extends Disposable {
  readonly _idleTimeout?: number
  readonly _repeat?: number | null
  readonly _onTimeout?: Callback
  readonly _timerArgs?: ReadonlyArray<unknown>
  _onImmediate?: Callback
  readonly _argv?: ReadonlyArray<unknown>
  refresh?: () => NodeTimer
}

/** It is not 0, so that a loop of immediates lets the time pass. */
const immediateMs = 0.5

/** The kinds of async resources that mean real I/O. Others, such as a hash or a write, may be synchronous. */
const realIo: ReadonlyMap<string, string> = new Map([
  ["TCPWRAP", "a socket"],
  ["TCPSERVERWRAP", "a server"],
  ["PIPECONNECTWRAP", "a socket"],
  ["GETADDRINFOREQWRAP", "a DNS lookup"],
  ["HTTPCLIENTREQUEST", "an HTTP request"],
  ["FSREQPROMISE", "a file"],
  ["PROCESSWRAP", "a child process"]
])

/** Real work that a service may start, but that does not end within a run. */
const endlessWork: ReadonlyMap<string, string> = new Map([
  ["WORKER", "a worker thread"],
  ["MESSAGEPORT", "a MessageChannel"],
  ["QUERYWRAP", "a DNS query"],
  ["UDPWRAP", "a UDP socket"]
])

/** Addons name their resources freely, as in `bcrypt:EncryptAsyncWorker`. */
const addonWork = /^(generic|napi_.*|.*:.*Worker)$/

/** While a run lasts, this field of the process holds its end. Each API has its own copy of this module. */
const currentRun = Symbol.for("distkv exploration")

const doNothing = (): void => {}

/** Keeps Node from calling a timer for real. A timeout repeats meanwhile, so that Node does not forget it. */
const silence = (timer: NodeTimer): Undo => {
  const { _argv, _idleTimeout, _onImmediate, _onTimeout, _repeat } = timer
  if (_onTimeout != null) {
    Object.assign(timer, { _onTimeout: doNothing, _repeat: 60_000 })
    return () => void Object.assign(timer, { _idleTimeout, _onTimeout, _repeat })
  }
  if (_onImmediate == null) return doNothing
  timer._onImmediate = doNothing
  return () => {
    // Once Node has run an immediate, `clearImmediate` only reads this field, and would leave the callback.
    const get = (): boolean => {
      timer._onImmediate = null
      return true
    }
    if (timer._onImmediate == null) Object.defineProperty(timer, "_destroyed", { get })
    Object.assign(timer, { _argv, _onImmediate })
  }
}

/**
 * Gives the error of a `nextTick` or `queueMicrotask` callback to its simulated process, since Node would end the real
 * one. A tick has its callback already, while a microtask gets it later.
 */
const catchErrors = (owner: Owner, task: { readonly callback?: Callback }): void => {
  let { callback } = task
  const guarded: Callback = (...args) => {
    try {
      callback!(...args)
    } catch (error) {
      owner.onUncaught(error)
    }
  }
  const set = (given: Callback): void => void (callback = given)
  Object.defineProperty(task, "callback", { get: () => guarded, set })
}

export class EventLoop {
  /** True if the user's code has run since the last `flush`, and may have left microtasks. */
  hasRun: boolean = false
  /** The kinds of real work that the service has begun, and whose end it will not see. */
  readonly unfinished: Set<string> = new Set()
  readonly threads: Threads = new Threads()
  readonly #files = new FileOperations((computation) => this.waitFor(computation))
  readonly #computations: Array<readonly [Owner | undefined, Computation]> = []
  readonly #undos: Array<Undo> = []
  readonly #isolate: (() => Undo) | undefined
  #endIsolation: Undo | undefined
  readonly #timers: Array<NodeTimer> = []
  readonly #marker = new Error("explore needs Node.js, with its usual handling of rejected Promises")
  #flushed: PromiseWithResolvers<void> | undefined

  private constructor(isolate: (() => Undo) | undefined) {
    this.#isolate = isolate
    this.#endIsolation = isolate?.()
  }

  /** Runs `body` in a turn of its own, and then puts everything back. `isolate` holds while no other code can run. */
  static async use<A>(isolate: (() => Undo) | undefined, body: (loop: EventLoop) => Promise<A>): Promise<A> {
    demand(!("clock" in readGlobal("setTimeout")), "explore simulates the time itself: call useRealTimers() before it")
    demand(!("bun" in process.versions || "deno" in process.versions), "explore needs Node.js, not Bun or Deno")
    do {
      await Reflect.get(nodeRealm.process, currentRun)
      await new Promise((resolve) => setImmediate(resolve))
    } while (currentRun in nodeRealm.process)
    const loop = new EventLoop(isolate)
    const ended = Promise.withResolvers<void>()
    const hook = createHook({ init: (_id, type, _trigger, resource) => loop.#onResource(type, resource) }).enable()
    const nextTurn = setImmediate(() => loop.#flushed?.reject(loop.#marker))
    try {
      loop.defer(ended.resolve, redefine(nodeRealm.process, currentRun, { value: ended.promise }))
      loop.defer(...simulateGlobals(), ...adoptWebComputations(loop.waitFor), loop.#takeRejections())
      loop.defer(loop.threads.watch(), ...loop.#files.install())
      syncImports()
      return await body(loop)
    } finally {
      for (const undo of loop.#undos.splice(0).reverse()) undo()
      syncImports()
      loop.#endIsolation?.()
      hook.disable()
      clearImmediate(nextTurn)
      for (const timer of loop.#timers) timer[Symbol.dispose]()
      await loop.threads.awaitExits()
    }
  }

  /** These are called at the end of the run, the last one first. */
  defer(...undos: ReadonlyArray<Undo>): void {
    this.#undos.push(...undos)
  }

  listUnfinished(): ReadonlyArray<string> {
    // Each thread has ports.
    const kinds = [...this.unfinished].filter((kind) => kind !== "a MessageChannel" || !this.threads.hasStartedAny)
    return this.#files.hasUnfinished ? ["a file operation", ...kinds] : kinds
  }

  /** The next `flush` waits for this. */
  readonly waitFor = (computation: Computation): void => {
    this.hasRun = true
    this.#computations.push([currentOwner.getStore(), computation])
  }

  /** Resolves when the user's code can do nothing more until simulated time passes. */
  async flush(): Promise<void> {
    await this.#drain()
    for (let next; (next = this.#computations.shift()) !== undefined;) {
      const [owner, computation] = next
      const undos = this.#timers.map(silence)
      this.#endIsolation?.()
      const deliver = await computation
      this.#endIsolation = this.#isolate?.()
      for (const undo of undos) undo()
      try {
        deliver()
      } catch (error) {
        if (owner === undefined) throw error
        owner.onUncaught(error)
      }
      await this.#drain()
    }
  }

  /**
   * Resolves when no microtask and no `nextTick` is left. Node reports unhandled rejections at exactly that point, so
   * this makes one and waits for its report. Those of the service arrive with it.
   */
  #drain(): Promise<void> {
    this.#flushed = Promise.withResolvers()
    void Promise.reject(this.#marker)
    return this.#flushed.promise
  }

  #takeRejections(): Undo {
    // Jest gives its tests a copy of `process`, which gets no events.
    return intercept(nodeRealm.process, "emit", {
      apply: (emit, self, args) => {
        const [event, error, origin] = args
        const owner = currentOwner.getStore()
        if (event === "rejectionHandled") return true
        const isRejection = event === "unhandledRejection" || origin === "unhandledRejection"
        if (!isRejection || (error !== this.#marker && owner === undefined)) return Reflect.apply(emit, self, args)
        if (error === this.#marker) this.#flushed?.resolve()
        else if (event === "unhandledRejection") owner?.onUncaught(error, origin)
        return true
      }
    })
  }

  #onResource(type: string, resource: object): void {
    const owner = type === "PROMISE" ? undefined : currentOwner.getStore()
    if (owner === undefined) return
    if (type === "Timeout" || type === "Immediate") this.#adopt(owner, resource as NodeTimer)
    else if (type === "TickObject" || type === "Microtask") catchErrors(owner, resource)
    else if (type === "ZLIB") adoptZlibHandle(resource)
    else if (isCryptoJob(type)) adoptCryptoJob(resource, this.waitFor)
    else if (type === "FSREQCALLBACK") this.#files.hold(owner, resource)
    else if (realIo.has(type)) owner.onRealIo(realIo.get(type)!)
    else if (endlessWork.has(type)) this.unfinished.add(endlessWork.get(type)!)
    else if (addonWork.test(type)) this.unfinished.add(`the work of a native addon (${type})`)
    if (type === "MESSAGEPORT") this.threads.adoptPort(owner, resource as MessagePort)
  }

  #adopt(owner: Owner, timer: NodeTimer): void {
    const context = new AsyncResource("distkv")
    let pending: { readonly cancel: () => void } | undefined
    const schedule = (): NodeTimer => {
      pending?.cancel()
      pending = owner.host.after(timer._idleTimeout ?? immediateMs, () => owner.runTask(fire))
      return timer
    }
    const fire = (): void => {
      const callback = timer._onTimeout ?? timer._onImmediate
      if (callback == null) return
      if (timer._repeat != null) schedule()
      this.hasRun = true
      try {
        context.runInAsyncScope(callback, timer, ...timer._timerArgs ?? timer._argv ?? [])
      } catch (error) {
        owner.onUncaught(error)
      }
    }
    timer.refresh = schedule
    this.#timers.push(schedule())
  }
}
