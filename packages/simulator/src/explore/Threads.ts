/**
 * The worker threads and message ports of simulated processes.
 *
 * A thread runs in real time, so its events would make a run depend on luck. They are never delivered, and the thread
 * ends with its process. Synchronous uses still work, such as `Atomics.wait` and `receiveMessageOnPort`.
 */
import { subscribe, unsubscribe } from "node:diagnostics_channel"
import type { MessagePort, Worker } from "node:worker_threads"
import { currentOwner, type Owner, type Undo } from "./Globals.ts"

export const threadWarning = "the service has started a worker thread. Code inside a thread is not simulated and not " +
  "isolated: it has the real time, files, ports and stores. Its messages never arrive, and it ends with its process"

/** The private method by which Node gives a port its events. */
const dispatchEvent = Symbol.for("nodejs.internal.kHybridDispatch")

/** A thread in a blocking call of the system cannot be stopped, and must not hold up the exploration. */
const exitWaitMs = 2000

export class Threads {
  /** What ends the threads and ports of each owner. */
  readonly #endings = new Map<Owner, Array<() => void>>()
  readonly #exits: Array<Promise<void>> = []

  get hasStartedAny(): boolean {
    return this.#exits.length > 0
  }

  /** Adopts the threads that start from now on. Its result ends all of them. */
  watch(): Undo {
    const onStart = (message: unknown): void => {
      const owner = currentOwner.getStore()
      if (owner !== undefined) this.#adoptWorker(owner, (message as { readonly worker: Worker }).worker)
    }
    subscribe("worker_threads", onStart)
    return () => {
      unsubscribe("worker_threads", onStart)
      for (const owner of this.#endings.keys()) this.end(owner)
    }
  }

  adoptPort(owner: Owner, port: MessagePort): void {
    Object.defineProperty(port, dispatchEvent, { value: () => true })
    this.#addEnding(owner, () => port.close())
  }

  end(owner: Owner): void {
    for (const end of this.#endings.get(owner) ?? []) currentOwner.run(undefined, end)
    this.#endings.delete(owner)
  }

  /** Resolves when the ended threads have freed their memory, so that those of many runs do not add up. */
  async awaitExits(): Promise<void> {
    if (!this.hasStartedAny) return
    const late = Promise.withResolvers<void>()
    const timer = setTimeout(late.resolve, exitWaitMs)
    await Promise.race([Promise.all(this.#exits), late.promise])
    clearTimeout(timer)
  }

  #adoptWorker(owner: Owner, worker: Worker): void {
    const exited = Promise.withResolvers<void>()
    const emit = (event: string): boolean => {
      if (event === "exit") exited.resolve()
      return true
    }
    Object.assign(worker, { emit })
    this.#exits.push(exited.promise)
    this.#addEnding(owner, () => void worker.terminate())
  }

  #addEnding(owner: Owner, end: () => void): void {
    this.#endings.set(owner, [...this.#endings.get(owner) ?? [], end])
  }
}
