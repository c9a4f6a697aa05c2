/**
 * Writes new keys at a steady rate, through all running replicas in turn. No write waits for another, so a replica that
 * is gone delays nothing. Replicas that are not ready get writes too: a second cluster would acknowledge them.
 */
import { call, type Endpoint, readEntries } from "./Calls.ts"

const everyMs = 100
const prefix = "w-"

export interface Write {
  readonly key: string
  /** The time of the acknowledgement (milliseconds, monotonic). */
  readonly at: number
}

export interface Gap {
  readonly ms: number
  readonly from: number
}

export class Writes {
  /** In the order of their acknowledgements. */
  acknowledged: Array<Write> = []
  failed = 0
  isPaused = false
  /** For a service that queues requests: the replicas that get writes, and the most unanswered writes. */
  isRouted: (endpoint: Endpoint) => boolean = () => true
  maxPending = Infinity
  private pending = 0
  private sent = 0

  constructor(listEndpoints: () => ReadonlyArray<Endpoint>) {
    setInterval(() => {
      if (this.pending >= this.maxPending) return
      const endpoints = listEndpoints().filter(this.isRouted)
      const endpoint = endpoints[this.sent % endpoints.length]
      if (endpoint !== undefined && !this.isPaused) void this.send(endpoint, `${prefix}${this.sent++}`)
    }, everyMs)
  }

  /** Adds callers that each write as fast as the replica answers, until `isOver`. */
  async press(endpoint: Endpoint, callers: number, isOver: () => boolean): Promise<void> {
    await Promise.all(Array.from({ length: callers }, async () => {
      while (!isOver()) await this.send(endpoint, `${prefix}${this.sent++}`)
    }))
  }

  /** The longest time without an acknowledgement between `since` and now. */
  findLongestGap(since: number): Gap {
    const times = [since, ...this.acknowledged.map(({ at }) => at).filter((at) => at >= since), performance.now()]
    return times.map((from, i) => ({ from, ms: (times[i + 1] ?? from) - from })).reduce((a, b) => b.ms > a.ms ? b : a)
  }

  /** The acknowledged keys that this replica lacks. */
  async findLost(endpoint: Endpoint): Promise<ReadonlyArray<string>> {
    const keys = this.acknowledged.map(({ key }) => key)
    const found = await readEntries(endpoint, prefix)
    return keys.filter((key) => found.get(key) !== key)
  }

  /** Stops expecting the writes that were acknowledged after this time, such as that of a backup. */
  forgetSince(time: number): void {
    this.acknowledged = this.acknowledged.filter(({ at }) => at < time)
  }

  /** A write that fails may or may not be applied, so nothing is expected of it. */
  private async send(endpoint: Endpoint, key: string): Promise<void> {
    this.pending++
    const reply = await call(endpoint, `/v1/kv/${key}?timeout=2s`, 3000, { method: "PUT", body: key }).catch(() => null)
    this.pending--
    if (reply?.ok === true) this.acknowledged.push({ key, at: performance.now() })
    else this.failed++
  }
}
