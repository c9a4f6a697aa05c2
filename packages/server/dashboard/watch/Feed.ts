/** The latest changes of a key or prefix. After a pause or a lost connection, it continues where it stopped. */
import { list } from "../api/Entries.ts"
import { hasCode } from "../api/Http.ts"
import { type Change, changesOf, watch } from "../api/Watch.ts"
import { preview } from "../model/Value.ts"
import { sleep } from "../state/Polling.ts"
import { Store } from "../state/Store.ts"
import { inTurn } from "./Turns.ts"

export const feedRows = 200

export interface FeedRow extends Omit<Change, "entry"> {
  readonly id: number
  readonly preview: string
}

export interface FeedState {
  /** Newest first. */
  readonly rows: ReadonlyArray<FeedRow>
  readonly total: number
  readonly hasStarted: boolean
  /** Changes up to this revision were compacted before they could be read. */
  readonly missedUpTo?: number
  readonly error?: Error | undefined
}

export class Feed {
  readonly state: Store<FeedState> = new Store<FeedState>({ rows: [], total: 0, hasStarted: false })
  readonly #prefix: string
  readonly #key: string
  /** The first revision that has not been read. */
  #next: number | undefined
  #arrived: Array<Change> = []

  /** Watches `key`, or `prefix` if the key is empty. */
  constructor(prefix: string, key: string) {
    this.#prefix = prefix
    this.#key = key
  }

  async follow(signal: AbortSignal): Promise<void> {
    // A busy store changes far more often than a page can render.
    const timer = setInterval(() => this.#publish(), 150)
    while (!signal.aborted) {
      try {
        // The beginning is fixed first, so that nothing is missed while this tab waits for its turn.
        const probe = { prefix: this.#key || this.#prefix, limit: 1, keysOnly: true }
        this.#next ??= Number((await list(probe, signal)).revision) + 1
        this.#update({ hasStarted: true })
        await inTurn(signal, (isWanted) => this.#read(signal, isWanted))
      } catch (error) {
        if (signal.aborted) break
        if (hasCode(error, "Compacted")) {
          this.#next = Number(error.problem["compactRevision"]) + 1
          this.#update({ missedUpTo: this.#next - 1 })
        } else {
          this.#update({ error: error as Error })
          await sleep(1000)
        }
      }
    }
    clearInterval(timer)
  }

  async #read(signal: AbortSignal, isWanted: () => boolean): Promise<void> {
    const range = this.#key !== "" ? { key: this.#key } : this.#prefix === "" ? { all: true } : { prefix: this.#prefix }
    for await (const message of watch({ ...range, sinceRevision: this.#next, progress: "500ms" }, signal)) {
      if (signal.aborted) return
      if (message.type === "started") {
        this.#update({ error: undefined })
        continue
      }
      for (const change of changesOf(message)) this.#arrived.push(change)
      this.#next = Math.max(this.#next ?? 0, Number(message.revision) + 1)
      if (isWanted()) return
    }
  }

  #publish(): void {
    if (this.#arrived.length === 0) return
    const total = this.state.value.total + this.#arrived.length
    const added = this.#arrived.slice(-feedRows).reverse()
      .map(({ entry, ...change }, i) => ({
        ...change,
        id: total - i,
        preview: entry === null ? "" : preview(entry.value)
      }))
    this.#arrived = []
    this.#update({ total, rows: [...added, ...this.state.value.rows].slice(0, feedRows) })
  }

  #update(change: Partial<FeedState>): void {
    this.state.set({ ...this.state.value, ...change })
  }
}
