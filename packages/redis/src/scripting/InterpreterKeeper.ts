/**
 * Decides when the interpreter is replaced. WebAssembly never gives memory back, so one that has grown must go. But its
 * memory is freed only by a later garbage collection, and a series of large scripts would leave several of them behind.
 * So a large one serves on for a while, unless it is collected between two scripts.
 */
import { ReplyError } from "../protocol/Reply.ts"
import type { Interpreter } from "./Interpreter.ts"

const largeLifeMs = 10_000

export class InterpreterKeeper {
  readonly #create: () => Interpreter
  #small: Interpreter | undefined
  #large: { readonly ref: WeakRef<Interpreter>; readonly since: number; mustRestart: boolean } | undefined

  constructor(create: () => Interpreter) {
    this.#create = create
  }

  use<Result>(now: number, run: (interpreter: Interpreter) => Result): Result {
    const interpreter = this.#small ?? this.#findLarge(now) ?? this.#create()
    let isBroken = false
    try {
      return run(interpreter)
    } catch (error) {
      isBroken = !(error instanceof ReplyError)
      throw error
    } finally {
      this.#small = isBroken || interpreter.isOversized ? undefined : interpreter
      if (interpreter.isOversized) {
        this.#large ??= { ref: new WeakRef(interpreter), since: now, mustRestart: false }
        this.#large.mustRestart = isBroken || interpreter.hasMuchGarbage
      }
    }
  }

  #findLarge(now: number): Interpreter | undefined {
    const large = this.#large
    const interpreter = large !== undefined && Math.abs(now - large.since) < largeLifeMs ? large.ref.deref() : undefined
    if (interpreter === undefined) this.#large = undefined
    else if (large!.mustRestart) interpreter.restart()
    return interpreter
  }
}
