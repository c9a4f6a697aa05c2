/**
 * Writes the increments of one turn of the event loop as one txn, so that they take one log entry.
 *
 * Invariant: each caller gets the value that it would have got if the calls had been written one by one, in order.
 */
import type { IncrementResult } from "../../api/Counters.ts"
import type { IncrementOp } from "../../api/Txn.ts"
import { hasCode } from "../Failures.ts"
import type { AdapterStore } from "../Opening.ts"
import { findSurroundings, type Surroundings } from "../Surroundings.ts"

type Result = Pick<IncrementResult, "endsInMs" | "value">

interface Call {
  readonly by: number
  readonly resolve: (result: Result) => void
  readonly reject: (error: unknown) => void
}

/** The calls for one key, since a txn can change a key only once. */
interface Sum {
  readonly key: string
  readonly window: number | undefined
  readonly calls: Array<Call>
  by: number
}

/** The store's limit for the operations of a txn. */
const maxKeys = 128

export class Increments {
  readonly #kv: AdapterStore
  readonly #surroundings: Surroundings
  readonly #timeout: number
  readonly #sums = new Map<string, Sum>()
  #isScheduled = false

  constructor(kv: AdapterStore, timeout: number) {
    this.#kv = kv
    this.#surroundings = findSurroundings(kv)
    this.#timeout = timeout
  }

  add(key: string, by: number, window: number | undefined): Promise<Result> {
    const open = this.#sums.get(key)
    const fits = open === undefined
      ? this.#sums.size < maxKeys
      : open.window === window && open.by * by >= 0 && Number.isSafeInteger(open.by + by)
    if (!fits) this.flush()
    if (!this.#isScheduled) this.#surroundings.delayClose(this.#sendAfterTurn())
    const sum = this.#sums.get(key) ?? { key, window, calls: [], by: 0 }
    this.#sums.set(key, sum)
    sum.by += by
    return new Promise((resolve, reject) => void sum.calls.push({ by, resolve, reject }))
  }

  /** Begins the write now, so that a later call does not overtake it. */
  flush(): void {
    if (this.#sums.size > 0) this.#surroundings.delayClose(this.#send())
  }

  async #sendAfterTurn(): Promise<void> {
    this.#isScheduled = true
    await this.#surroundings.awaitNextTurn()
    this.#isScheduled = false
    await this.#send()
  }

  async #send(): Promise<void> {
    const sums = [...this.#sums.values()]
    this.#sums.clear()
    if (sums.length < 2) return this.#sendEach(sums)
    const then = sums.map(({ by, key, window }): IncrementOp => ({
      set: { key, value: "", increment: { by, window } }
    }))
    try {
      const { responses } = await this.#kv.txn({ then }, { timeout: this.#timeout })
      for (const [i, sum] of sums.entries()) {
        const { endsInMs, value } = responses[i]!
        let count = value - sum.by
        for (const { by, resolve } of sum.calls) resolve({ endsInMs, value: count += by })
      }
    } catch (error) {
      // These refusals have changed nothing. They may concern one key only.
      if (hasCode(error, "InvalidRequest", "Forbidden", "StorageFull")) return this.#sendEach(sums)
      for (const { reject } of sums.flatMap(({ calls }) => calls)) reject(error)
    }
  }

  /** The store sums the calls for one key by itself. */
  #sendEach(sums: ReadonlyArray<Sum>): void {
    for (const { calls, key, window } of sums) {
      for (const { by, reject, resolve } of calls) {
        this.#kv.increment(key, { by, window, timeout: this.#timeout }).then(resolve, reject)
      }
    }
  }
}
