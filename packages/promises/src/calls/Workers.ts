/**
 * A worker or schedule as its caller sees it. It takes jobs unless it is closed, a namesake has replaced it, or a stop
 * signal has come. The last two can be undone, so it may start several times.
 */
import { capture } from "@distkv/core/internal/contract"
import { checkCloseOptions, type Handler } from "@distkv/jobs/internal"
import { Effect, Predicate } from "effect"
import type { Job, Worker, WorkOptions } from "../api/Queue.ts"
import { closedBefore, invalid, orThrow, toError } from "../running/Failures.ts"
import { keepAlive } from "../running/KeepAlive.ts"
import { addNamesake, type Namesake, type Registration } from "../running/Namesakes.ts"
import type { Runner } from "../running/Runner.ts"
import type { GroupMember } from "../running/WorkerGroup.ts"
import { type StartWorker, WorkerTask } from "../running/WorkerTask.ts"
import { toHandler } from "./Handlers.ts"

/** What makes workers namesakes, and whether this one replaces the others. Only schedules have a `prefix`. */
interface Declaration {
  readonly name: string
  readonly prefix?: string
  readonly replace: boolean | undefined
}

class DeclaredWorker implements GroupMember, Namesake {
  readonly handle: Runner
  readonly replaces: boolean
  readonly registration: Registration
  readonly #start: StartWorker
  /** The current task, and earlier ones whose jobs still run. */
  readonly #tasks = new Set<WorkerTask>()
  readonly #draining = new Set<WorkerTask>()
  #current: WorkerTask | null = null
  #isReplaced = false
  #isClosed = false
  #closes = 0

  constructor(runner: Runner, { name, prefix, replace }: Declaration, start: StartWorker) {
    this.handle = runner
    this.replaces = replace === true
    this.#start = start
    this.registration = addNamesake(runner.workers, prefix === undefined ? [name] : [name, prefix], this)
    runner.workers.add(this)
    this.#startIfWanted()
  }

  get isClosing(): boolean {
    return this.#closes > 0 || !this.handle.takesTasks
  }

  setReplaced(isReplaced: boolean): void {
    this.#isReplaced = isReplaced
    if (!isReplaced) return this.#startIfWanted()
    void this.#current?.retire(Infinity)
    this.#current = null
  }

  dismiss(): void {
    this.setReplaced(true)
    this.unregister()
  }

  unregister(): void {
    this.#isClosed = true
    this.#current = null
    this.registration.remove()
    void Promise.all([...this.#tasks].map(({ ended }) => ended)).then(() => this.handle.workers.members.delete(this))
  }

  drain(): Promise<unknown> {
    return Promise.all([...this.#tasks].map(async (task) => {
      this.#draining.add(task)
      await task.run((worker) => worker.drain)
      this.#draining.delete(task)
    }))
  }

  abort(): Promise<unknown> {
    if (this.#current !== null && this.#draining.has(this.#current)) this.#current = null
    return Promise.all([...this.#draining].map((task) => task.retire(0)))
  }

  resume(): void {
    void this.#current?.run((worker) => worker.resume)
    this.#startIfWanted()
  }

  async close(timeout: number): Promise<void> {
    this.unregister()
    this.#closes++
    await keepAlive(Promise.all([...this.#tasks].map((task) => task.close(timeout)))).finally(() => this.#closes--)
  }

  #startIfWanted(): void {
    const { takesTasks, workers } = this.handle
    if (this.#current !== null || this.#isClosed || this.#isReplaced) return
    if (!takesTasks || workers.state !== "working") return
    const task = this.#current = new WorkerTask(this.handle, this.#start)
    this.#tasks.add(task)
    void task.ended.then(() => this.#tasks.delete(task))
  }
}

/** The service does not know the option `replace`. Options that are no object are passed on, for it to refuse. */
export const splitReplace = (
  given: WorkOptions | undefined
): readonly [replace: boolean | undefined, rest: Omit<WorkOptions, "replace"> | undefined] => {
  const options = capture(given)
  if (!Predicate.hasProperty(options, "replace")) return [undefined, options]
  const { replace, ...rest } = options
  if (replace !== undefined && typeof replace !== "boolean") throw toError(invalid("replace must be true or false"))
  return [replace, rest]
}

const describeSecond = (name: string): string =>
  `this process already has a worker of the queue ${JSON.stringify(name)}, so after a hot reload the old handler ` +
  "still gets jobs. Call work(handler, { replace: true }) to replace it, or pass replace: false to run both"

/** Returns at once. If `start` fails, that is logged, and `close` rejects with it. */
export const runWorker = <A>(
  runner: Runner,
  declaration: Declaration,
  f: (job: Job<A>) => unknown,
  start: (handler: Handler<A>) => StartWorker
): Worker => {
  if (typeof f !== "function") throw toError(invalid("the handler must be a function, such as async (job) => …"))
  if (!runner.takesTasks) throw toError(closedBefore)
  const worker = new DeclaredWorker(runner, declaration, start(toHandler(f)))
  const isShared = runner.workers.storeName?.kind === "shared"
  if (isShared && declaration.replace === undefined && worker.registration.hasOthers) {
    runner.fork(Effect.logWarning(describeSecond(declaration.name)))
  }
  const close: Worker["close"] = async (options) =>
    await worker.close(orThrow(checkCloseOptions(capture(options))).timeout)
  return { close, [Symbol.asyncDispose]: () => close() }
}
