/**
 * Lets `async` code run in a simulated world.
 *
 * A whole run happens within one turn of Node's event loop. So no real timer fires, no real I/O completes, and no other
 * test runs meanwhile. A timer that the service makes is an ordinary one, whose callback the simulation calls. That
 * includes `node:timers/promises`, `AbortSignal.timeout` and a `setTimeout` that a library has saved.
 */
import { AsyncResource, createHook } from "node:async_hooks"
import { runInThisContext } from "node:vm"
import { demand } from "../service/Arguments.ts"
import { currentOwner, intercept, type Owner, readGlobal, simulateGlobals, type Undo } from "./Globals.ts"

type Callback = ((...args: ReadonlyArray<unknown>) => void) | null | undefined

/** The fields of Node's `Timeout` and `Immediate`. Clearing one removes its callback. */
interface NodeTimer extends Disposable {
  readonly _idleTimeout?: number
  readonly _repeat?: number | null
  readonly _onTimeout?: Callback
  readonly _timerArgs?: ReadonlyArray<unknown>
  readonly _onImmediate?: Callback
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

export class EventLoop {
  /** True if the user's code has run since the last `flush`, and may have left microtasks. */
  hasRun: boolean = false
  readonly #timers: Array<NodeTimer> = []
  readonly #marker = new Error("explore needs Node.js, with its usual handling of rejected Promises")
  #flushed: PromiseWithResolvers<void> | undefined

  /** Runs `body` in a turn of its own, and then puts everything back. */
  static async use<A>(body: (loop: EventLoop) => Promise<A>): Promise<A> {
    demand(!("clock" in readGlobal("setTimeout")), "explore simulates the time itself: call useRealTimers() before it")
    demand(!("bun" in process.versions || "deno" in process.versions), "explore needs Node.js, not Bun or Deno")
    await new Promise((resolve) => setImmediate(resolve))
    const loop = new EventLoop()
    const hook = createHook({ init: (_id, type, _trigger, resource) => loop.#onResource(type, resource) }).enable()
    const nextTurn = setImmediate(() => loop.#flushed?.reject(loop.#marker))
    const undos = [simulateGlobals(), loop.#takeRejections()]
    try {
      return await body(loop)
    } finally {
      for (const undo of undos) undo()
      hook.disable()
      clearImmediate(nextTurn)
      for (const timer of loop.#timers) timer[Symbol.dispose]()
    }
  }

  /**
   * Resolves when no microtask and no `nextTick` is left. Node reports unhandled rejections at exactly that point, so
   * this makes one and waits for its report. Those of the service arrive with it.
   */
  flush(): Promise<void> {
    this.#flushed = Promise.withResolvers()
    void Promise.reject(this.#marker)
    return this.#flushed.promise
  }

  #takeRejections(): Undo {
    // Jest gives its tests a copy of `process`, which gets no events.
    return intercept(runInThisContext("process"), "emit", {
      apply: (emit, self, args) => {
        const [event, error, origin] = args
        const owner = currentOwner.getStore()
        if (event === "rejectionHandled") return true
        const isRejection = event === "unhandledRejection" || origin === "unhandledRejection"
        if (!isRejection || (error !== this.#marker && owner === undefined)) return Reflect.apply(emit, self, args)
        if (error === this.#marker) this.#flushed?.resolve()
        else if (event === "unhandledRejection") owner?.onUncaught(error)
        return true
      }
    })
  }

  #onResource(type: string, resource: object): void {
    const isTimer = type === "Timeout" || type === "Immediate"
    const owner = isTimer || realIo.has(type) ? currentOwner.getStore() : undefined
    if (owner === undefined) return
    if (isTimer) this.#adopt(owner, resource as NodeTimer)
    else owner.onRealIo(realIo.get(type)!)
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
