/**
 * Asynchronous reads of files complete in no simulated time, as hashes do. Other file operations never end in a run.
 *
 * Reads are caught in Node's internal binding, where callbacks, Promises, streams and saved copies of functions meet.
 */
import { constants } from "node:fs"
import { adoptPromise, type Computation, holdCallback } from "./Computations.ts"
import { currentOwner, intercept, nodeRealm, type Owner, type Undo } from "./Globals.ts"

const opening = ["open", "openFileHandle"]
const reading = ["access", "close", "fstat", "lstat", "read", "readBuffers", "readdir", "readlink", "realpath", "stat"]
const writingFlags = constants.O_WRONLY | constants.O_RDWR | constants.O_CREAT | constants.O_TRUNC

/** Standard input may never have anything to read. */
const isRead = (name: string, [first, flags]: ReadonlyArray<unknown>): boolean =>
  opening.includes(name) ? (Number(flags) & writingFlags) === 0 : first !== 0

export class FileOperations {
  /** The requests with callbacks that are no reads. */
  readonly #held = new Map<unknown, { readonly owner: Owner; readonly done: Computation }>()
  readonly #waitFor: (computation: Computation) => void

  constructor(waitFor: (computation: Computation) => void) {
    this.#waitFor = waitFor
  }

  get hasUnfinished(): boolean {
    return this.#held.size > 0
  }

  /** Holds back a request's callback. It could come during a wait for a computation, or not, depending on luck. */
  hold(owner: Owner, request: object): void {
    const set = (value: unknown): void => this.#complete(Object.defineProperty(request, "context", { value }))
    holdCallback(request, "oncomplete", (done) => {
      this.#held.set(request, { owner, done })
      // The later steps of `readFile` use saved copies of the binding's functions. Only they get a context now.
      if (!("context" in request)) Object.defineProperty(request, "context", { configurable: true, set })
    })
  }

  install(): ReadonlyArray<Undo> {
    const binding: { readonly kUsePromises: symbol } = Reflect.get(nodeRealm.process, "binding")("fs")
    const adopt = (name: string): Undo =>
      intercept(binding, name, {
        apply: (real, self, args) => {
          const call = (): unknown => Reflect.apply(real, self, args)
          if (currentOwner.getStore() === undefined || !isRead(name, args)) return call()
          if (!args.includes(binding.kUsePromises)) return this.#adoptCallback(call, args)
          const result = adoptPromise(call, this.#waitFor)
          return name === "openFileHandle" ? result.then((handle) => this.#adoptHandle(handle as object)) : result
        }
      })
    return [() => this.#release(), ...[...opening, ...reading].map(adopt)]
  }

  /** The request counts only once it runs, since Node may still refuse its arguments. */
  #adoptCallback(call: () => unknown, args: ReadonlyArray<unknown>): unknown {
    const result = call()
    for (const arg of args) this.#complete(arg)
    return result
  }

  #complete(request: unknown): void {
    const held = this.#held.get(request)
    this.#held.delete(request)
    if (held !== undefined) this.#waitFor(held.done)
  }

  #adoptHandle(handle: object): object {
    intercept(handle, "close", {
      apply: (close, self, args) => {
        const call = (): unknown => Reflect.apply(close, self, args)
        return currentOwner.getStore()?.isOver === false ? adoptPromise(call, this.#waitFor) : call()
      }
    })
    return handle
  }

  /** A plain service may share a stream with its test, such as that of a log. */
  #release(): void {
    for (const { done, owner } of this.#held.values()) {
      if (owner.isProgram !== true) void done.then((deliver) => deliver())
    }
  }
}
